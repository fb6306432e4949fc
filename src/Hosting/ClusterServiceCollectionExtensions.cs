using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Trefoil.Hosting.Services;

namespace Trefoil.Hosting;

/// <summary>Makes a .NET host a member of a cluster.</summary>
public static class ClusterServiceCollectionExtensions
{
    /// <summary>Adds <see cref="ICluster"/>, with <see cref="ClusterOptions"/> from a configuration section.</summary>
    /// <remarks>An unknown or invalid setting stops the host's start.</remarks>
    public static ClusterBuilder AddTrefoilCluster(this IServiceCollection services, IConfiguration section)
    {
        services.Configure<ClusterOptions>(section, binder => binder.ErrorOnUnknownConfiguration = true);
        return services.AddTrefoilCluster(static _ => { });
    }

    /// <summary>Adds <see cref="ICluster"/>, with <see cref="ClusterOptions"/> set in code.</summary>
    public static ClusterBuilder AddTrefoilCluster(this IServiceCollection services, Action<ClusterOptions> configure)
    {
        services.Configure(configure);
        if (services.All(service => service.ServiceType != typeof(MemberList)))
        {
            services.AddSingleton<MemberList>();
            services.AddSingleton<ICluster>(provider => provider.GetRequiredService<MemberList>());
            services.AddSingleton<IValidateOptions<ClusterOptions>, OptionRules>();
            services.AddSingleton<ClusterMetrics>();
            services.AddHostedService<ClusterService>();
            services.AddHealthChecks().AddCheck<ClusterHealth>("trefoil-cluster", tags: ["ready"]);
        }

        return new(services);
    }
}
