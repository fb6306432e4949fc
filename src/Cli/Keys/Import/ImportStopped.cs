using Trefoil.Cli.Output;

namespace Trefoil.Cli.Keys.Import;

/// <summary>Ends an import from any of its threads.</summary>
internal sealed class ImportStopped(CliFailure failure) : InvalidOperationException(failure.Message)
{
    public ImportStopped(string message)
        : this(CliFailure.Failed(message))
    {
    }

    public CliFailure Failure => failure;
}
