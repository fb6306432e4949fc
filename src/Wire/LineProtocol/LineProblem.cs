namespace Trefoil.Wire.LineProtocol;

/// <summary>Why a point cannot be read.</summary>
/// <param name="At">Where in the text, in bytes.</param>
/// <param name="What">What is wrong, in words.</param>
internal readonly record struct LineProblem(int At, string What);
