namespace Trefoil.Admin.Checks;

/// <summary>A finding's severity. <see cref="Error"/> means that data is not served or nodes disagree.</summary>
internal enum Severity
{
    Note,
    Warning,
    Error,
}

/// <summary>The result of a check. <paramref name="Text"/> describes the problem and its location, and
/// <paramref name="Remedy"/> is "" if no action is needed. Some kinds name a <paramref name="Model"/>.</summary>
internal sealed record Finding(FindingKind Kind, string Text, string Remedy = "", string Model = "")
{
    public Severity Severity { get; init; } = Kind.Severity;

    /// <summary>A stable identifier for scripts.</summary>
    public string Code => Kind.Code.Replace("MODEL", Model, StringComparison.Ordinal);
}
