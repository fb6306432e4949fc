using System.Text.RegularExpressions;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Docs;

/// <summary>The alerts, their tests, the runbook and the dashboard agree with each other and with the metrics.</summary>
public sealed class MonitoringFilesTests
{
    private const string Alerts = "deploy/prometheus/alerts.yml";
    private const string AlertTests = "deploy/prometheus/alerts_test.yml";
    private const string Runbook = "docs/operating/runbook.md";

    [Theory]
    [InlineData(AlertTests, @"alertname: (\w+), exp_alerts: \[\]")]
    [InlineData(AlertTests, @"alertname: (\w+)\s+exp_alerts:\s+- exp_labels")]
    [InlineData(Runbook, @"### (\w+)\n\n(?:.+\n)+\n- \*\*Check:\*\*(?:.|\n  )+\n- \*\*Do:\*\*")]
    [InlineData(Alerts, @"(?i)alert: (\w+)\n(?: {8}.*\n)+ +runbook: docs/operating/runbook\.md#\1\n")]
    public void Each_alert_has_a_silent_test_a_firing_test_a_runbook_entry_and_a_link_to_it(string file, string pattern)
    {
        var alerts = Names(Alerts, @"- alert: (\w+)");

        Assert.NotEmpty(alerts);
        Assert.Equal(alerts, Names(file, pattern));
    }

    [Theory]
    [InlineData(Alerts)]
    [InlineData(AlertTests)]
    [InlineData(Runbook)]
    [InlineData("docs/operating/monitoring.md")]
    [InlineData("deploy/grafana/dashboards/trefoil.json")]
    public void Every_metric_that_is_used_exists(string file)
    {
        const string Reference = "docs/reference/metrics.md";
        var known = Names(Reference, @"\| `(\w+)` \|")
            .Concat(Names(Reference, @"\| `(\w+)` \| histogram").Select(name => name + "_bucket"));
        var used = Names(file, @"\b((?:trefoil|process)_\w+)");

        Assert.NotEmpty(used);
        Assert.Empty(used.Except(known));
    }

    private static string[] Names(string file, string pattern) =>
        [.. Regex.Matches(File.ReadAllText(Repository.PathOf(file)), pattern).Select(match => match.Groups[1].Value).Order()];
}
