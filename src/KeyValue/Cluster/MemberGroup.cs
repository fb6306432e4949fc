using System.Collections.Immutable;
using Trefoil.KeyValue.Output;

namespace Trefoil.KeyValue.Cluster;

/// <summary>The key members of one process, which share its memory and its settings. Thread-safe.</summary>
/// <remarks>A member changes its settings only while none of its commands runs. So CONFIG SET records a change here,
/// and each other member applies it in its next tick.</remarks>
internal sealed class MemberGroup
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (string Value, long Version)> _settings = [];
    private ImmutableArray<ShardMember> _members = [];
    private long _version;
    private long _queryBytes;

    public int Count => _members.Length;

    /// <summary>The capacity of the query buffers of all members' clients.</summary>
    public long QueryBytes => Volatile.Read(ref _queryBytes);

    /// <summary>The unsent output of all members' clients.</summary>
    public OutputBudget Output { get; } = new();

    /// <summary>The part of the keys' memory that the catalog of time series has taken.</summary>
    public long LentBytes { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>What the catalog really holds of that memory. The rest is its reserve.</summary>
    public long CatalogBytes { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The keys and the catalog together, in the memory that is meant for keys.</summary>
    public long StoredBytes => KeyBytes + CatalogBytes;

    /// <summary>The bytes of all members' keys.</summary>
    public long KeyBytes
    {
        get
        {
            var bytes = 0L;
            foreach (var member in _members)
            {
                bytes += member.Store.Bytes;
            }

            return bytes;
        }
    }

    /// <summary>Whether every member has applied every change.</summary>
    public bool IsLevel => !_members.Any(IsBehind);

    public void Add(ShardMember member) => ImmutableInterlocked.Update(ref _members, all => all.Add(member));

    public void Remove(ShardMember member) => ImmutableInterlocked.Update(ref _members, all => all.Remove(member));

    public void QueryBufferChanged(long bytes) => Interlocked.Add(ref _queryBytes, bytes);

    public bool IsBehind(ShardMember member) => member.SettingsVersion < Volatile.Read(ref _version);

    /// <summary>Records a change that this member has made.</summary>
    public void Share(ShardMember member, string name, string value)
    {
        lock (_lock)
        {
            member.SettingsVersion += IsBehind(member) ? 0 : 1;
            _settings[name] = (value, ++_version);
        }
    }

    /// <summary>Applies the changes that this member lacks, oldest first.</summary>
    public void CatchUp(ShardMember member, Action<string, string> apply)
    {
        lock (_lock)
        {
            foreach (var (name, (value, _)) in _settings
                .Where(setting => setting.Value.Version > member.SettingsVersion).OrderBy(each => each.Value.Version))
            {
                apply(name, value);
            }

            member.SettingsVersion = _version;
        }
    }
}
