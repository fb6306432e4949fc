using Trefoil.Cli;
using Trefoil.Cli.Processes;

return args is [ChildNode.Flag, var pidFile, var log, .. var command]
    ? await ChildNode.RunAsync(pidFile, log, command)
    : await CommandLine.RunAsync(args, Console.Out, Console.Error);
