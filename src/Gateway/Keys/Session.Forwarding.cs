using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;

namespace Trefoil.Gateway.Keys;

/// <summary>Forwarding over the shared node connections, the path of almost all commands.</summary>
internal sealed partial class Session
{
    private static readonly byte[] NotConnected = Encoding.ASCII.GetBytes("-UNREACHABLE not connected\r\n");

    private Step Forward(int slot, bool isRead, CommandArguments words, bool isScript = false)
    {
        Request request;
        if (_parser.Line is null)
        {
            _query.Block.Hold();
            request = new Request(_replies, slot, isRead, _query.Block.Bytes.AsMemory(_query.Start, _taken), _query.Block)
            {
                IsScript = isScript,
            };
        }
        else
        {
            request = new Request(_replies, slot, isRead, Encode(words), null) { IsScript = isScript };
        }

        if (!_replies.TryAdd(request, [request]))
        {
            request.Settle();
            return Step.Settle;
        }

        Post(request);
        return Step.Next;
    }

    /// <summary>Makes one request per key, with the arguments up to the next key, such as MSET's value.</summary>
    private Step Divide(CommandSpec spec, CommandArguments words)
    {
        var step = _keys[1].Position - _keys[0].Position;
        if ((words.Count - 1) % step != 0)
        {
            return Forward(HomeSlot, isRead: false, words); // an MSET with a key too many: a node says so
        }

        var parts = new Request[_keys.Count];
        var ends = new int[parts.Length];
        for (var i = 0; i < parts.Length; i++)
        {
            _own.Array(1 + step);
            _own.Bulk(words[0]);
            for (var at = 0; at < step; at++)
            {
                _own.Bulk(words[_keys[i].Position + at]);
            }

            ends[i] = _own.Length;
        }

        var text = _own.Written.ToArray();
        _own.Drain(_own.Length);
        for (var i = 0; i < parts.Length; i++)
        {
            var start = i == 0 ? 0 : ends[i - 1];
            parts[i] = new Request(_replies, HashSlot.Of(words[_keys[i].Position]), spec.Has(CommandFlags.ReadOnly), text.AsMemory(start, ends[i] - start), null)
            {
                IsPart = true,
            };
        }

        if (!_replies.TryAdd(new JoinedReply(RoutingPolicies.ResponsePolicyOf(spec), parts), parts))
        {
            return Step.Settle;
        }

        Array.ForEach(parts, Post);
        return Step.Next;
    }

    /// <summary>Without a connection the request counts as refused, and its retry opens one.</summary>
    private void Post(Request request)
    {
        if (!_routes.TryPost(
            request, _isUntracked && (request.IsRead || request.IsScript) ? SessionTracking.CachingNo : []))
        {
            request.Receive(NotConnected);
        }
    }

    private byte[] Encode(CommandArguments words)
    {
        _own.Array(words.Count);
        for (var i = 0; i < words.Count; i++)
        {
            _own.Bulk(words[i]);
        }

        var text = _own.Written.ToArray();
        _own.Drain(_own.Length);
        return text;
    }
}
