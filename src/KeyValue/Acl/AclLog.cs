using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Acl;

/// <summary>This node's most recent denials, for ACL LOG. Thread-safe.</summary>
internal sealed class AclLog
{
    /// <summary>Identical denials within this time are grouped into one entry.</summary>
    private const int GroupingMs = 60_000;

    private readonly Lock _lock = new();
    private readonly List<Entry> _entries = []; // newest first
    private readonly Dictionary<string, long> _refusals = [];
    private long _nextId;

    /// <summary>The acllog-max-len setting. Lowering it takes effect when the next entry is added.</summary>
    public int MaxEntries { get; set; } = 128;

    public void Add(Connection client, Denial denial, string user)
    {
        var (now, line) = (client.Context.NowMs, new StringBuilder());
        var place = client.ScriptCaller is not null ? "lua"
            : client.Transaction is null && client.Running is null ? "toplevel" : "multi";
        ClientLine.Append(line, client.ScriptCaller ?? client, now);
        lock (_lock)
        {
            var same = _entries.Find(
                old => old.Denial == denial && old.Place == place && old.User == user && now - old.AtMs <= GroupingMs);
            _entries.RemoveAll(old => ReferenceEquals(old, same));
            _entries.Insert(0, new(denial, place, user, (same?.Count ?? 0) + 1, now, line.ToString().TrimEnd())
            {
                Id = same?.Id ?? _nextId++,
                CreatedMs = same?.CreatedMs ?? now,
            });
            _refusals[denial.Reason] = _refusals.GetValueOrDefault(denial.Reason) + 1;
            if (_entries.Count > MaxEntries)
            {
                _entries.RemoveRange(MaxEntries, _entries.Count - MaxEntries);
            }
        }
    }

    /// <summary>The number of denials for a <see cref="Denial.Reason"/>. ACL LOG RESET does not reset it.</summary>
    public long Refusals(string reason)
    {
        lock (_lock)
        {
            return _refusals.GetValueOrDefault(reason);
        }
    }

    public void ResetStatistics()
    {
        lock (_lock)
        {
            _refusals.Clear();
        }
    }

    public void Reset()
    {
        lock (_lock)
        {
            _entries.Clear();
        }
    }

    public void Write(RespWriter reply, long count, long nowMs)
    {
        List<Entry> shown;
        lock (_lock)
        {
            shown = [.. _entries.Take((int)Math.Clamp(count, 0, int.MaxValue))];
        }

        reply.Array(shown.Count);
        foreach (var entry in shown)
        {
            reply.Map(10);
            Number("count", entry.Count);
            Field("reason", entry.Denial.Reason);
            Field("context", entry.Place);
            Field("object", entry.Denial.Subject);
            Field("username", entry.User);
            reply.Bulk("age-seconds"u8);
            reply.Double((nowMs - entry.AtMs) / 1000.0);
            Field("client-info", entry.Client);
            Number("entry-id", entry.Id);
            Number("timestamp-created", entry.CreatedMs);
            Number("timestamp-last-updated", entry.AtMs);
        }

        void Number(string name, long value)
        {
            reply.Bulk(name);
            reply.Integer(value);
        }

        void Field(string name, string value)
        {
            reply.Bulk(name);
            reply.Bulk(Encoding.Latin1.GetBytes(value));
        }
    }

    private sealed record Entry(Denial Denial, string Place, string User, long Count, long AtMs, string Client)
    {
        public long Id { get; init; }

        public long CreatedMs { get; init; }
    }
}
