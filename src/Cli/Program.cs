using System.Text;
using Trefoil.Cli;
using Trefoil.Cli.Processes;
using Trefoil.Http;
using Trefoil.Security;

if (GcVariables.Apply(args) is { } problem)
{
    await Console.Error.WriteLineAsync($"trefoil: {problem}");
    return 1;
}

HomeVariable.Ensure();
Descriptors.RaiseLimit();
if (OperatingSystem.IsWindows() && args is not [ChildNode.Flag, ..])
{
    Console.OutputEncoding = new UTF8Encoding(); // The default code page would garble users' text.
}

return args is [ChildNode.Flag, var pidFile, var log, .. var verb]
    ? await ChildNode.RunAsync(pidFile, log, stop => CommandLine.RunUntilAsync(verb, Console.Out, Console.Error, stop))
    : await CommandLine.RunAsync(args, Console.Out, Console.Error);
