namespace Trefoil.KeyValue.Store;

/// <summary>The result of an increment.</summary>
internal enum IncrementOutcome
{
    Done,
    WrongType,
    NotInteger,
    Overflow,
}
