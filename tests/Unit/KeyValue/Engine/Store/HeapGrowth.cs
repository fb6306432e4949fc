using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Xunit;

namespace Trefoil.Unit.KeyValue.Engine.Store;

/// <summary>How much both heaps grew while a keyspace was filled, and what the keyspace accounts for.</summary>
/// <remarks>Measured in a child process, where no other test allocates or frees memory.</remarks>
internal sealed record HeapGrowth(long Grown, long Bytes, long OverheadBytes)
{
    private const string ChildFlag = "--measure-heap-growth";

    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    /// <summary>Calls the static method <paramref name="fill"/> with a new keyspace and the arguments.</summary>
    public static async Task<HeapGrowth> MeasureAsync(Delegate fill, params object[] arguments)
    {
        string[] words =
        [
            typeof(HeapGrowth).Assembly.Location, ChildFlag, fill.Method.DeclaringType!.FullName!, fill.Method.Name,
            .. arguments.Select(argument => Convert.ToString(argument, CultureInfo.InvariantCulture)!),
        ];
        using var child = Process.Start(new ProcessStartInfo("dotnet", words)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOTNET_TieredCompilation"] = "0" }, // too short a life for tiering to pay
        })!;
        try
        {
            var (output, error) = (child.StandardOutput.ReadToEndAsync(), child.StandardError.ReadToEndAsync());
            await child.WaitForExitAsync().WaitAsync(Deadline);
            Assert.True(child.ExitCode == 0, await error);
            return JsonSerializer.Deserialize<HeapGrowth>(await output)!;
        }
        finally
        {
            child.Kill();
        }
    }

    /// <summary>The child is this test program; it measures and exits before the test runner starts.</summary>
    [ModuleInitializer]
    internal static void MeasureIfChild()
    {
        if (Environment.GetCommandLineArgs() is not [_, ChildFlag, var type, var name, .. var words])
        {
            return;
        }

        var fill = Type.GetType(type)!.GetMethod(name, BindingFlags.Static | BindingFlags.NonPublic)!;
        var arguments = words.Zip(
            fill.GetParameters()[1..],
            (word, parameter) => Convert.ChangeType(word, parameter.ParameterType, CultureInfo.InvariantCulture));
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var space = new Keyspace();
        fill.Invoke(null, [space, .. arguments]);
        var grown = GC.GetTotalMemory(forceFullCollection: true) - before + SlabHeap.ActiveBytes;
        Console.Write(JsonSerializer.Serialize(new HeapGrowth(grown, space.Bytes, space.OverheadBytes)));
        Environment.Exit(0);
    }
}
