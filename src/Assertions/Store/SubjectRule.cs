namespace Trefoil.Assertions.Store;

/// <summary>Which subjects a reader shows in lists and counts: a node that answers together with others speaks for some of what it has.</summary>
/// <param name="subject">Its bytes.</param>
internal delegate bool SubjectRule(ReadOnlySpan<byte> subject);
