using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Sentinel;

/// <summary>One client's subscriptions. The only event is <c>+switch-master</c>.</summary>
internal sealed class SwitchSubscriptions(SentinelCommand sentinel, RespWriter reply)
{
    private const string Switch = "+switch-master";
    private const int MaxNames = 256;

    private readonly List<string> _channels = [];
    private readonly List<string> _patterns = [];
    private HostPort? _told;

    public int Count => _channels.Count + _patterns.Count;

    /// <summary>Runs SUBSCRIBE, UNSUBSCRIBE or their pattern forms, named in lower case.</summary>
    public void Change(string verb, string[] names)
    {
        var (list, adds) = (verb[0] == 'p' ? _patterns : _channels, !verb.Contains("un", StringComparison.Ordinal));
        if (adds && Count + names.Length > MaxNames)
        {
            reply.Error($"ERR at most {MaxNames} subscriptions. The only channel with messages is {Switch}");
            return;
        }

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

    /// <summary>Writes the event if the primary is another than at the last call.</summary>
    public void Announce()
    {
        var (before, now) = (_told, _told = sentinel.View?.PrimaryAddress ?? _told);
        if (before is not { } old || now is not { } next || old == next)
        {
            return;
        }

        var text = string.Create(
            CultureInfo.InvariantCulture, $"{sentinel.Name} {old.Host} {old.Port} {next.Host} {next.Port}");
        if (_channels.Contains(Switch))
        {
            reply.Push(3);
            Write("message", Switch, text);
        }

        foreach (var pattern in _patterns.Where(Matches))
        {
            reply.Push(4);
            Write("pmessage", pattern, Switch, text);
        }
    }

    private static bool Matches(string pattern) =>
        GlobPattern.IsMatch(Encoding.Latin1.GetBytes(pattern), "+switch-master"u8);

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
