using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.ClaimClients;

/// <summary>The three clients, installed from their packed files beside the tutorial's programs.</summary>
public sealed class PackedClients() : PackedSamples("Claims", "Claims")
{
    public const string Python = "/usr/bin/python3";

    public override async ValueTask InitializeAsync() =>
        await Task.WhenAll(base.InitializeAsync().AsTask(), InstallAsync());

    private async Task InstallAsync()
    {
        (await Tool.RunLongAsync("bash", "-ec", $"""
            cd '{Folder}'
            '{Root}/build/clients.sh' packed
            npm install --prefix . --prefer-offline --no-audit --no-fund ./packed/*.tgz
            {Python} -m pip install --no-index --no-deps --target . packed/*.whl
            cp '{Root}/clients/vectors.json' '{AppContext.BaseDirectory}'/Scripts/claims_client.* .
            """)).Ok();
    }
}
