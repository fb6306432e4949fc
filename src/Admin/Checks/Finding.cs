namespace Trefoil.Admin.Checks;

/// <summary>A finding's severity. <see cref="Error"/> means that data is not served or nodes disagree.</summary>
internal enum Severity
{
    Note,
    Warning,
    Error,
}

/// <summary>The result of a check. <paramref name="Code"/> is a stable identifier for scripts, <paramref name="Text"/>
/// describes the problem and its location, and <paramref name="Remedy"/> is "" if no action is needed.</summary>
internal sealed record Finding(Severity Severity, string Code, string Text, string Remedy = "");
