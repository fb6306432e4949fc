using System.Globalization;
using Trefoil.Toolkit;

// The processes that bench/toolkit.py starts.
await (args switch
{
    ["trefoil", var folder, var port, .. var all] => PutServer.RunAsync(new TrefoilLog(), folder, Int(port), Ints(all)),
    ["dotnext", var folder, var port, .. var all] => PutServer.RunAsync(new DotNextLog(), folder, Int(port), Ints(all)),
    ["state", var folder, var size, var port, .. var all] => LargeState.RunAsync(folder, Int(size), Int(port), Ints(all)),
    ["load", var port, var clients, var seconds] => PutClient.LoadAsync(Int(port), Int(clients), Int(seconds)),
    ["kill", var pid, .. var survivors] => PutClient.KillAsync(Int(pid), Ints(survivors)),
    _ => throw new ArgumentException("Run ./build.sh bench toolkit."),
});

static int Int(string text) => int.Parse(text, CultureInfo.InvariantCulture);

static int[] Ints(string[] texts) => Array.ConvertAll(texts, Int);
