using System.Net;

namespace Trefoil.Security;

/// <summary>One entry of the audit log. Its texts are cut short, and have no control characters or quotes.</summary>
/// <param name="User">The user's name, or "-".</param>
/// <param name="Address">The client's address, or "-".</param>
/// <param name="Action">A command, route or statement, without secrets or data.</param>
/// <param name="Refusal">Why it was refused; null for an admin action that was allowed.</param>
internal sealed record AuditEvent(string User, string Address, string Action, string? Refusal);

/// <summary>Records admin actions and refusals. Refusals are rate limited, since anyone can cause them.</summary>
internal sealed class AuditLog(Action<AuditEvent> write, TimeProvider time)
{
    private const int RefusalsPerSecond = 50;
    private const int MaxLength = 200;

    private readonly Lock _gate = new();
    private long _second;
    private int _refusals;

    public void Admin(string? user, IPAddress? from, string action) => write(Event(user, from, action, null));

    public void Refused(string? user, IPAddress? from, string action, string reason)
    {
        int dropped;
        lock (_gate)
        {
            var second = time.GetTimestamp() / time.TimestampFrequency;
            dropped = second == _second ? 0 : _refusals - RefusalsPerSecond;
            (_second, _refusals) = (second, second == _second ? _refusals + 1 : 1);
            if (_refusals > RefusalsPerSecond)
            {
                return;
            }
        }

        if (dropped > 0)
        {
            write(Event(null, null, $"{dropped} more requests", "not logged: too many refusals in one second"));
        }

        write(Event(user, from, action, reason));
    }

    private static AuditEvent Event(string? user, IPAddress? from, string action, string? refusal) =>
        new(Clean(user ?? "-"), from?.ToString() ?? "-", Clean(action), refusal is null ? null : Clean(refusal));

    private static string Clean(string text) =>
        string.Concat(text.Take(MaxLength).Select(c => char.IsControl(c) || c is '"' or '\u2028' or '\u2029' ? '?' : c));
}
