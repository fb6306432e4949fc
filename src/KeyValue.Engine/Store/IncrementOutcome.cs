namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The result of an increment.</summary>
internal enum IncrementOutcome
{
    Done,
    WrongType,
    NotInteger,
    Overflow,
}
