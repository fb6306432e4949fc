using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Trefoil.Aspire.Hosting;

/// <summary>Adds Trefoil to an AppHost.</summary>
public static class TrefoilExtensions
{
    /// <summary>Runs one node on loopback. Its data is kept in <c>.trefoil/NAME</c> beside the AppHost.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The port for Redis clients; null for any free one.</param>
    /// <param name="password">Null to generate one.</param>
    /// <param name="program">The executable: a name on PATH, or a full path.</param>
    public static IResourceBuilder<TrefoilResource> AddTrefoil(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null,
        IResourceBuilder<ParameterResource>? password = null, string program = "trefoil")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentException.ThrowIfNullOrEmpty(program);

        // Without special characters, since a comma would end the password in a connection string.
        var secret = password?.Resource
            ?? ParameterResourceBuilderExtensions.CreateDefaultPasswordParameter(builder, $"{name}-password", special: false);
        return builder.AddResource(new TrefoilResource(name, program, builder.AppHostDirectory, secret))
            .WithArgs("start")
            .WithEnvironment(context => context.EnvironmentVariables["TREFOIL_REQUIREPASS"] = secret)
            .WithDataDirectory(Path.Combine(".trefoil", name))
            .WithEndpoint(port, name: TrefoilResource.Redis, env: "TREFOIL_RESP_PORT")
            .WithHttpEndpoint(name: TrefoilResource.Http, env: "TREFOIL_API_PORT")
            .WithHttpEndpoint(name: TrefoilResource.Influx, env: "TREFOIL_LINE_PROTOCOL_PORT")
            .WithEndpoint(name: "rpc", env: "TREFOIL_RPC_PORT")
            .WithEndpoint(name: "swim", env: "TREFOIL_SWIM_PORT")
            .WithHttpHealthCheck("/readyz", endpointName: TrefoilResource.Http)
            .WithUrls(context => context.Urls.RemoveAll(url => url.Endpoint?.EndpointName is "rpc" or "swim"))
            .WithUrlForEndpoint(TrefoilResource.Http, _ => new() { Url = "/ui", DisplayText = "Dashboard" });
    }

    /// <summary>Keeps the node's data in another directory.</summary>
    /// <param name="builder">The node.</param>
    /// <param name="path">A full path, or one relative to the AppHost.</param>
    public static IResourceBuilder<TrefoilResource> WithDataDirectory(
        this IResourceBuilder<TrefoilResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(path);
        return builder.WithEnvironment("TREFOIL_DATA_DIR", Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory));
    }
}
