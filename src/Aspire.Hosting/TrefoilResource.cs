using Aspire.Hosting.ApplicationModel;

namespace Trefoil.Aspire.Hosting;

/// <summary>One Trefoil node, run as a process on this machine.</summary>
public sealed class TrefoilResource : ExecutableResource, IResourceWithConnectionString
{
    internal const string Redis = "redis";
    internal const string Http = "http";
    internal const string Influx = "influx";

    internal TrefoilResource(string name, string program, string workingDirectory, ParameterResource password)
        : base(name, program, workingDirectory) => Password = password;

    /// <summary>The password of the user <c>default</c>, for all protocols and the dashboard.</summary>
    public ParameterResource Password { get; }

    /// <summary>For Redis clients.</summary>
    public EndpointReference RedisEndpoint => new(this, Redis);

    /// <summary>The HTTP API, with the dashboard at <c>/ui</c>.</summary>
    public EndpointReference HttpEndpoint => new(this, Http);

    /// <summary>For InfluxDB 1.x clients.</summary>
    public EndpointReference InfluxEndpoint => new(this, Influx);

    /// <summary><c>host:port,password=...</c>, as StackExchange.Redis takes it.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"{RedisEndpoint.Property(EndpointProperty.HostAndPort)},password={Password}");
}
