using System.Text;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Machines;

/// <summary>What goes wrong with the files of a test's node.</summary>
internal static class DataFiles
{
    /// <summary>The files that match a pattern in a folder such as <c>wal/kv</c>, of all key members too.</summary>
    public static List<string> Files(this SeededNode node, string folder, string pattern) =>
    [
        .. Directory.GetFiles(node.Data, pattern, SearchOption.AllDirectories)
            .Where(path => path.Contains($"/{folder}/") && !path.Contains("/damaged/")),
    ];

    /// <summary>Cuts the WAL of keys inside the record that has this text.</summary>
    public static void CutWalAt(this SeededNode node, string text)
    {
        foreach (var path in node.Files("wal/kv", "*.wal"))
        {
            var bytes = File.ReadAllBytes(path);
            var end = bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(text));
            File.WriteAllBytes(path, end < 0 ? bytes : bytes[..end]);
        }
    }

    /// <summary>Copies the directory of a running node, as a snapshot of its volume would.</summary>
    public static async Task CopyAsync(this SeededNode node, string target)
    {
        await node.SignalAsync("-STOP");
        await MachineRoom.AwaitStoppedAsync(node.Pid);
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        (await Tool.RunAsync("cp", "-a", node.Data, target)).Ok();
        await node.SignalAsync("-CONT");
    }

    public static void PutBack(this SeededNode node, string copy)
    {
        node.Destroy();
        Directory.Move(copy, node.Data);
    }

    /// <summary>Flips a byte in place, in the first half of a file's data.</summary>
    public static void Flip(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var bytes = new byte[RandomAccess.GetLength(file)];
        RandomAccess.Read(file, bytes, 0);
        var offset = Array.FindLastIndex(bytes, value => value != 0) / 3;
        RandomAccess.Write(file, [(byte)~bytes[offset]], offset);
    }
}
