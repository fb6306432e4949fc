namespace Trefoil.KeyValue.Output;

/// <summary>How full an <see cref="OutputBudget"/> is, without its largest reply.</summary>
internal enum OutputPressure
{
    None,

    /// <summary>Replies take more than half of the limit. Large reads wait for a turn.</summary>
    High,

    /// <summary>All output takes more than the limit. Only commands with short replies run.</summary>
    Exceeded,
}
