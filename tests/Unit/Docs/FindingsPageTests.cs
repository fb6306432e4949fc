using Trefoil.Admin.Checks;
using Xunit;

namespace Trefoil.Unit.Docs;

public sealed class FindingsPageTests
{
    private const string Introduction = """
        `trefoil cluster check` prints each finding with its code, the nodes concerned, and usually a remedy. It exits with 1
        if there is an error, and with 0 if there are only warnings and notes. It exits with 3 if the node of `--node` cannot
        be reached, or does not reply within 15 s. `MODEL` stands for `claims` or `points`, and in a warning also for `keys`.

        With `--wait`, it gives that node 30 s to open its port, and waits until it has joined. It then waits for as
        long as there is a finding that the column **Waits** marks, and fails after 30 minutes without progress.
        """;

    [Fact]
    public void The_findings_page_is_current()
    {
        var kinds = typeof(FindingKind).GetFields().Select(field => field.GetValue(null)).Cast<FindingKind>();
        var sections = kinds.GroupBy(kind => kind.Severity, Row)
            .Select(rows => $"## {rows.Key}s\n\n{ReferenceTests.Table(["Code", "Meaning", "Remedy", "Waits"], rows)}");

        ReferenceTests.Check(
            "findings", "Findings of `cluster check`", $"{Introduction}\n\n{string.Concat(sections)}",
            nameof(FindingsPageTests));
    }

    private static string[] Row(FindingKind kind) =>
    [
        $"`{kind.Code}`", kind.Meaning, kind.Remedy.Replace("](", "](../operating/"),
        CopyChecks.MeansMissingCopy(new(kind, "")) ? "yes" : "no",
    ];
}
