using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Connections;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>The state of a connection that another primary can rebuild, by running commands without replies.</summary>
/// <remarks>They pass the usual checks there, so a session grants nothing that its client could not ask for.</remarks>
internal readonly record struct Session(
    Credentials? Login, int Protocol, int Database, string Name, string Library, string Version, bool NoEvict,
    bool NoTouch, bool HearsHints)
{
    /// <summary>The most input that moves with a connection: unanswered commands, or an open transaction.</summary>
    public const int MaxMovedBytes = 16 << 20;

    /// <summary>StackExchange.Redis subscribes its ordinary connections to it. A message only asks the client to look
    /// at the servers again, so one that is missed during a move loses nothing.</summary>
    private const string HintChannel = "__Booksleeve_MasterChanged";

    private static readonly byte[] HintChannelBytes = Encoding.ASCII.GetBytes(HintChannel);

    /// <summary>Null if the client has state that would be lost. An open transaction is left to the caller.</summary>
    public static Session? Of(Connection client, Guard guard) =>
        client is
        {
            IsMonitor: false, IsImportSource: false, CloseAfterReply: false, WatchCount: 0,
            Tracker: null, Streaming: null, Running: null, Replies: ReplyMode.On,
            Transaction: null or { IsAborted: false, Bytes: <= MaxMovedBytes },
        }
        && (!client.IsSubscribed || client.Subscriptions!.IsOnly(HintChannelBytes))
        && (client.Credentials is not null || !client.Authenticated || !guard.NeedsLogin)
            ? new(
                client.Credentials, client.Output.Protocol, client.Database, client.Name, client.LibraryName,
                client.LibraryVersion, client.NoEvict, client.NoTouch, client.IsSubscribed)
            : null;

    /// <summary>The commands that rebuild this session, and the transaction if there is one.</summary>
    public Replay ToReplay(Transaction? transaction = null)
    {
        using var script = new RespWriter();
        var count = 0;
        if (Login is { } login)
        {
            Begin(3, "AUTH");
            script.Bulk(Encoding.UTF8.GetBytes(login.Name));
            script.Bulk(login.Secret);
        }

        if (Protocol != 2 || Name.Length > 0)
        {
            Add("HELLO", Protocol == 2 ? "2" : "3", "SETNAME", Name);
        }

        AddIf(Database != 0, "SELECT", Database.ToString(CultureInfo.InvariantCulture));
        AddIf(Library.Length > 0, "CLIENT", "SETINFO", "LIB-NAME", Library);
        AddIf(Version.Length > 0, "CLIENT", "SETINFO", "LIB-VER", Version);
        AddIf(NoEvict, "CLIENT", "NO-EVICT", "ON");
        AddIf(NoTouch, "CLIENT", "NO-TOUCH", "ON");
        AddIf(HearsHints, "SUBSCRIBE", HintChannel);
        AddIf(transaction is not null, "MULTI");
        foreach (var command in transaction?.Commands ?? [])
        {
            Begin(command.Ranges.Length);
            foreach (var range in command.Ranges)
            {
                script.Bulk(command.Arguments.AsSpan(range.Start, range.Length));
            }
        }

        return new(script.Written.ToArray(), count);

        void Begin(int length, params string[] words)
        {
            count++;
            script.Array(length);
            Array.ForEach(words, script.Bulk);
        }

        void Add(params string[] words) => Begin(words.Length, words);

        void AddIf(bool isSet, params string[] words)
        {
            if (isSet)
            {
                Add(words);
            }
        }
    }
}

/// <summary>
/// Input for a connection's next primary, of which the first <paramref name="Silent"/> commands get no reply.
/// </summary>
internal sealed record Replay(byte[] Input, int Silent);
