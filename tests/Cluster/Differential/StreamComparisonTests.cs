using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Differential;

/// <summary>Streams in Valkey 9.1 and in Trefoil: the same replies and notifications, apart from times.</summary>
/// <remarks>
/// Intended differences, which are not drawn: <c>radix-tree-nodes</c> counts the nodes of our index; XGROUP SETID
/// serves a blocked reader at once; XAUTOCLAIM accepts a COUNT for which Valkey finds no memory.
/// </remarks>
[Interop]
public sealed partial class StreamComparisonTests
{
    private const int Clients = 4;

    private static int Commands => Setting("TREFOIL_DIFFERENTIAL_COMMANDS", Soak.Times(4_000, 100_000));
    private static readonly int Seed = Setting("TREFOIL_DIFFERENTIAL_SEED", 20240607);

    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Random_commands_get_the_same_replies_and_notifications(int protocol)
    {
        using var valkey = await RedisServer.StartValkeyAsync(cluster: false);
        await using var trefoil = await EmbeddedServer.StartAsync(standalone: true);
        using RawConnection expected = new(valkey.Port), actual = new(trefoil.Port);
        using RawConnection expectedEvents = new(valkey.Port), actualEvents = new(trefoil.Port);
        Array.ForEach([expectedEvents, actualEvents], listener => listener.Call("PSUBSCRIBE", "__keyevent*"));
        Array.ForEach([expected, actual], client => client.Call("HELLO", $"{protocol}"));
        var history = new List<string>();
        Compare("CONFIG", "SET", "stream-node-max-entries", "4", "notify-keyspace-events", "Etn");
        Compare("SET", $"{Words.Tag}text", "v");
        var words = new StreamWords(new Prng((ulong)(Seed + protocol)));
        for (var sent = 0; sent < Commands; sent++)
        {
            Compare(words.Any());
        }

        Compare("PUBLISH", "__keyevent", "end");
        for (var heard = ""; !heard.EndsWith("\r\nend\r\n", StringComparison.Ordinal);)
        {
            Assert.Equal(heard = Text(expectedEvents.ReadReply()), Text(actualEvents.ReadReply()));
        }

        DataComparison.Compare(expected, actual, history = []);
        Assert.Empty(history);

        void Compare(params string[] command)
        {
            history.Add(string.Join(' ', command));
            Same(Timeless(command, expected.Call(command)), Timeless(command, actual.Call(command)), history);
        }
    }

    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Blocked_readers_hear_the_same(int protocol)
    {
        using var valkey = await RedisServer.StartValkeyAsync(cluster: false);
        await using var trefoil = await EmbeddedServer.StartAsync(standalone: true);
        using var expected = new Conversation(valkey.Port, Clients, protocol);
        using var actual = new Conversation(trefoil.Port, Clients, protocol, trefoil.Threads);
        var random = new Prng((ulong)(Seed + protocol));
        var (words, history, woken) = (new StreamWords(random), new List<string>(), 0);
        for (var step = 0; step < Commands / 4; step++)
        {
            var client = random.Below(Clients);
            if (!expected.IsBlocked(client))
            {
                var command = words.Blocking(client);
                history.Add($"client {client}: {string.Join(' ', command)}");
                Array.ForEach([expected, actual], server => server.Say(client, command));
            }
            else if (random.Chance(0.1))
            {
                history.Add($"client {client} is unblocked");
                Array.ForEach([expected, actual], server => server.Unblock(client));
            }

            for (var listener = 0; listener < Clients; listener++)
            {
                var heard = expected.Heard(listener);
                Same($"{listener}: {heard}", $"{listener}: {actual.Heard(listener)}", history);
                woken += listener != client && heard.Contains("\r\nf\r\n", StringComparison.Ordinal) ? 1 : 0;
            }
        }

        Assert.True(woken > Commands / 400, $"only {woken} readers were woken by an entry");
    }

    /// <summary>After one difference the data may differ, so the first ends the test.</summary>
    private static void Same(string expected, string actual, List<string> history)
    {
        if (expected != actual)
        {
            Assert.Fail($"seed {Seed}, step {history.Count}, after\n{string.Join('\n', history.TakeLast(25))}\n"
                + $"  valkey  {expected.ReplaceLineEndings(" ")}\n  trefoil {actual.ReplaceLineEndings(" ")}");
        }
    }

    private static string Timeless(string[] command, byte[] reply) => command[0] switch
    {
        "XINFO" when command.Contains(StreamWords.Blockwise) => Unrepeatable().Replace(Text(reply), ":any"),
        "XINFO" => Blocks().Replace(Unrepeatable().Replace(Text(reply), ":any"), ":any"),
        "XPENDING" => IdleTime().Replace(Text(reply), idle =>
            $"{Math.Min(long.Parse(idle.Value, CultureInfo.InvariantCulture) / StreamWords.IdleUnit, 100)}"),
        _ => Text(reply),
    };

    private static string Text(byte[] reply) => Encoding.Latin1.GetString(reply);

    private static int Setting(string name, int fallback) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : fallback;

    [GeneratedRegex(@"(?<=(idle|inactive|radix-tree-nodes)\r\n):\d+|(?<=\n):\d{13}(?=\r)")]
    private static partial Regex Unrepeatable();

    [GeneratedRegex(@"(?<=radix-tree-keys\r\n):\d+")]
    private static partial Regex Blocks();

    [GeneratedRegex(@"(?<=\n:)\d+(?=\r\n:)")]
    private static partial Regex IdleTime();
}
