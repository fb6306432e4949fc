using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Sentinel;

/// <summary>One client's subscriptions to <see cref="SentinelEvents"/>.</summary>
internal sealed class EventSubscriptions(SentinelCommand sentinel, RespWriter reply)
{
    private const int MaxNames = 256;

    private readonly List<string> _channels = [];
    private readonly List<string> _patterns = [];
    private SentinelState? _told;

    public int Count => _channels.Count + _patterns.Count;

    /// <summary>Runs SUBSCRIBE, UNSUBSCRIBE or their pattern forms, named in lower case.</summary>
    public void Change(string verb, string[] names)
    {
        var (list, adds) = (verb[0] == 'p' ? _patterns : _channels, !verb.Contains("un", StringComparison.Ordinal));
        if (adds && Count + names.Length > MaxNames)
        {
            reply.Error($"ERR at most {MaxNames} subscriptions. PSUBSCRIBE * gets every event");
            return;
        }

        _told = Count > 0 ? _told : sentinel.View?.State();
        List<string?> all = names.Length > 0 ? [.. names] : list.Count > 0 ? [.. list] : [null];
        foreach (var name in all)
        {
            list.RemoveAll(each => each == name);
            list.AddRange(adds ? [name!] : []);
            reply.Push(3);
            Write(verb, name);
            reply.Integer(Count);
        }
    }

    /// <summary>Writes the events of what has changed since the last call, or since the first subscription.</summary>
    public void Announce()
    {
        if (Count == 0 || sentinel.View?.State() is not { } now)
        {
            return;
        }

        foreach (var (channel, text) in SentinelEvents.Between(_told ?? now, now))
        {
            Publish(channel, text);
        }

        _told = now;
    }

    private static bool Matches(string pattern, string channel) =>
        GlobPattern.IsMatch(Encoding.Latin1.GetBytes(pattern), Encoding.Latin1.GetBytes(channel));

    private void Publish(string channel, string text)
    {
        if (_channels.Contains(channel))
        {
            reply.Push(3);
            Write("message", channel, text);
        }

        foreach (var pattern in _patterns.Where(pattern => Matches(pattern, channel)))
        {
            reply.Push(4);
            Write("pmessage", pattern, channel, text);
        }
    }

    private void Write(params string?[] words)
    {
        foreach (var word in words)
        {
            if (word is null)
            {
                reply.Null();
            }
            else
            {
                reply.Bulk(Encoding.Latin1.GetBytes(word));
            }
        }
    }
}
