using System.CommandLine;
using System.Security.Cryptography;
using Trefoil.Cli.Output;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Cli.Cert;

/// <summary><c>trefoil cert</c>: makes the directories that <c>--certs-dir</c> takes.</summary>
internal static class CertCommand
{
    private const int MaxDays = 3650;

    public static Command Build(TimeProvider time)
    {
        var hosts = new Argument<string[]>("host")
        {
            Description = "Name or IP address of a node or gateway. Join several names of one host with commas.",
            Arity = ArgumentArity.OneOrMore,
        };
        var directory = new Option<string>("--dir")
        {
            Description = "Holds the CA, the cluster secret and one directory per host.",
            HelpName = "DIR",
            DefaultValueFactory = _ => "certs",
        };
        var days = new Option<int>("--days")
        {
            Description = "How long new host certificates are valid.",
            HelpName = "N",
            DefaultValueFactory = _ => 825,
        };
        var renew = new Option<bool>("--renew") { Description = "Replace the keys and certificates of these hosts." };
        var init = new Command("init", "Create a CA, a cluster secret and host certificates. Run it again to add hosts.")
        {
            hosts, directory, days, renew,
        };
        init.Does((parsed, _) => Task.FromResult(Init(
            new CertsDirectory(parsed.GetRequiredValue(directory), time.GetUtcNow()),
            [.. parsed.GetRequiredValue(hosts).Select(host => host.ToLowerInvariant().Split(','))],
            parsed.GetValue(days), parsed.GetValue(renew), parsed.InvocationConfiguration.Output)));
        return new("cert", "Create certificates for TLS.") { init };
    }

    private static CliFailure? Init(CertsDirectory certs, string[][] hosts, int days, bool renews, TextWriter output)
    {
        if (days is < 1 or > MaxDays || certs.Root.Length == 0)
        {
            return CliFailure.Usage($"cert init: --days must be 1 to {MaxDays}, and --dir must name a directory.");
        }

        if (hosts.SelectMany(names => names).FirstOrDefault(name => !CertsDirectory.IsHost(name)) is { } wrong)
        {
            return CliFailure.Usage(
                $"cert init: '{wrong}' is not a host name or IP address. Give what clients connect to, without a port.");
        }

        if (hosts.GroupBy(names => names[0]).FirstOrDefault(same => same.Count() > 1) is { } twice)
        {
            return CliFailure.Usage($"cert init: {twice.Key} is given twice.");
        }

        try
        {
            if (!renews && hosts.FirstOrDefault(certs.LacksNames) is { } changed)
            {
                return CliFailure.Usage(
                    $"cert init: '{certs.PathOf(changed)}' has a certificate for fewer names. Pass --renew to replace it.");
            }

            using var authority = certs.OpenAuthority(output);
            foreach (var names in hosts)
            {
                output.WriteLine(certs.Issue(authority, names, days, renews));
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return CliFailure.Failed($"cert init: {certs.Root}: {error.Message}");
        }

        output.WriteLine(renews ? "Copy each directory to its host. Running servers reload the files." : Next(certs, hosts));
        return null;
    }

    private static string Next(CertsDirectory certs, string[][] hosts)
    {
        var seeds = string.Join(',', hosts.Select(names => new HostPort(names[0], 6379)));
        var first = hosts[0][0];
        var address = System.Net.IPAddress.TryParse(first, out _) ? $"--bind {first}" : $"--bind 0.0.0.0 --announce-host {first}";
        return $"""
            Copy each host's directory to that host, and give clients {Path.Combine(certs.Root, Tls.CaFile)}. Then start each node, like this:
              TREFOIL_REQUIREPASS=... trefoil start --certs-dir {certs.PathOf(hosts[0])} {address} --seeds {(certs.IsNew ? seeds : "HOST:6379")}
            """;
    }
}
