using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>The state of a connection that another primary can rebuild, by running commands without replies.</summary>
/// <remarks>They pass the usual checks there, so a session grants nothing that its client could not ask for.</remarks>
internal readonly record struct Session(
    Credentials? Login, int Protocol, int Database, string Name, string Library, string Version, bool NoEvict,
    bool NoTouch, bool HearsHints, string? Watched = null)
{
    /// <summary>The most input that moves with a connection: unanswered commands, or an open transaction.</summary>
    public const int MaxMovedBytes = 16 << 20;

    /// <summary>StackExchange.Redis subscribes its ordinary connections to it. A message only asks the client to look
    /// at the servers again, so one that is missed during a move loses nothing.</summary>
    private const string HintChannel = "__Booksleeve_MasterChanged";

    private static readonly byte[] HintChannelBytes = Encoding.ASCII.GetBytes(HintChannel);

    /// <summary>Null if the client has state that would be lost. An open transaction is left to the caller.</summary>
    public static Session? Of(Connection client, Guard guard) =>
        client.Running is null ? AfterCommand(client, guard) : null;

    /// <summary>The same, as it will be once an EXEC that has run all its commands has ended.</summary>
    public static Session? AfterCommand(Connection client, Guard guard) =>
        client is
        {
            IsMonitor: false, IsImportSource: false, CloseAfterReply: false, Tracker: null, Streaming: null,
            Replies: ReplyMode.On, Transaction: null or { IsAborted: false, Bytes: <= MaxMovedBytes },
        }
        && (!client.IsSubscribed || client.Subscriptions!.IsOnly(HintChannelBytes))
        && (client.Credentials is not null || !client.Authenticated || !guard.NeedsLogin)
            ? new(
                client.Credentials, client.Output.Protocol, client.Database, client.Name, client.LibraryName,
                client.LibraryVersion, client.NoEvict, client.NoTouch, client.IsSubscribed,
                client is { WatchCount: > 0, Running: null } ? Encoding.Latin1.GetString(client.Watches[0].Key) : null)
            : null;

    /// <summary>Gives a client the settings that <see cref="Encode"/> has put into a receipt.</summary>
    public static void Restore(Connection client, ReadOnlySpan<byte> encoded)
    {
        var reader = new ByteReader(encoded);
        (client.Output.Protocol, client.Database) = (reader.Byte(), reader.Byte());
        (client.NoEvict, client.NoTouch) = (reader.Bool(), reader.Bool());
        client.Name = reader.Text(int.MaxValue);
        (client.LibraryName, client.LibraryVersion) = (reader.Text(int.MaxValue), reader.Text(int.MaxValue));
        client.DropWatches();
        if (reader.Bool())
        {
            client.AddBrokenWatch(Encoding.Latin1.GetBytes(reader.Text(int.MaxValue)));
        }
    }

    /// <summary>Whether the two agree in all that <see cref="Encode"/> leaves out.</summary>
    public bool HasLoginOf(Session other) => ReferenceEquals(Login, other.Login) && HearsHints == other.HearsHints;

    /// <summary>A quick test of equality, which may take equal texts for different ones.</summary>
    public bool IsSameAs(in Session other) => HasLoginOf(other)
        && (Protocol, Database, NoEvict, NoTouch) == (other.Protocol, other.Database, other.NoEvict, other.NoTouch)
        && ReferenceEquals(Name, other.Name) && ReferenceEquals(Library, other.Library)
        && ReferenceEquals(Version, other.Version) && ReferenceEquals(Watched, other.Watched);

    public byte[] Encode()
    {
        var writer = new ByteWriter(64);
        writer.Byte((byte)Protocol);
        writer.Byte((byte)Database);
        writer.Bool(NoEvict);
        writer.Bool(NoTouch);
        writer.Text(Name);
        writer.Text(Library);
        writer.Text(Version);
        writer.Bool(Watched is not null);
        writer.Text(Watched ?? "");
        return writer.ToArray();
    }

    /// <summary>The commands that rebuild this session and a transaction, and then a command that gets its reply.</summary>
    public Replay ToReplay(Transaction? transaction = null, QueuedCommand? unanswered = null)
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
        if (Watched is not null)
        {
            Begin(2, "WATCH");
            script.Bulk(Encoding.Latin1.GetBytes(Watched));
        }

        AddIf(transaction is not null, "MULTI");
        foreach (var command in transaction?.Commands ?? [])
        {
            AddQueued(command);
        }

        var silent = count;
        if (unanswered is not null)
        {
            AddQueued(unanswered);
        }

        return new(script.Written.ToArray(), silent);

        void AddQueued(QueuedCommand command)
        {
            Begin(command.Ranges.Length);
            foreach (var range in command.Ranges)
            {
                script.Bulk(command.Arguments.AsSpan(range.Start, range.Length));
            }
        }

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
