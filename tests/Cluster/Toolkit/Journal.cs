using System.Text;
using Trefoil.Hosting;

namespace Trefoil.Cluster.Toolkit;

/// <summary>Keeps the first byte of each command as text, and rejects an empty command.</summary>
internal sealed class Journal : IStateMachine
{
    public string Text { get; private set; } = "";

    public static void Add(ClusterBuilder cluster) => cluster.AddRaft<Journal>();

    public byte[] Apply(ReadOnlySpan<byte> command) => Encoding.ASCII.GetBytes(
        Text += command.IsEmpty ? throw new ArgumentException("it is empty") : (char)command[0]);

    public byte[] Snapshot() =>
        Text.EndsWith('!') ? throw new FormatException("no snapshot") : Encoding.ASCII.GetBytes(Text);

    public void Restore(ReadOnlySpan<byte> snapshot) => Text = Encoding.ASCII.GetString(snapshot);
}

internal static class JournalCalls
{
    public static async Task<string> AppendAsync(this Member member, char letter, int bytes = 1) =>
        Encoding.ASCII.GetString(
            await member.Get<IReplicated<Journal>>().ProposeAsync(Encoding.ASCII.GetBytes(new string(letter, bytes))));

    public static Task<string> ReadAsync(this Member member) =>
        member.Get<IReplicated<Journal>>().ReadAsync(journal => journal.Text);
}
