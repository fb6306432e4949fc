using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Trefoil.Hosting.Services;

namespace Trefoil.Hosting;

/// <summary>Adds Raft to a cluster. Made by <see cref="ClusterServiceCollectionExtensions"/>.</summary>
public sealed class ClusterBuilder
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly IServiceCollection _services;

    internal ClusterBuilder(IServiceCollection services) => _services = services;

    /// <summary>Replicates a state machine, which is then available as <see cref="IReplicated{TMachine}"/>.</summary>
    /// <remarks>Its constructor may take services. A process has one state machine.</remarks>
    public ClusterBuilder AddRaft<[DynamicallyAccessedMembers(Constructors)] TMachine>()
        where TMachine : class, IStateMachine
    {
        if (_services.Any(service => service.ServiceType == typeof(HostedMachine)))
        {
            throw new InvalidOperationException("AddRaft was called twice. Combine the state machines into one.");
        }

        _services.TryAddSingleton<RaftService>();
        _services.AddSingleton(services => new HostedMachine(ActivatorUtilities.CreateInstance<TMachine>(services)));
        _services.AddSingleton<IReplicated<TMachine>, Replicated<TMachine>>();
        return this;
    }

    /// <summary>Runs a service on the Raft leader. Each run gets a new instance, in a new scope.</summary>
    public ClusterBuilder AddLeaderService<[DynamicallyAccessedMembers(Constructors)] TService>()
        where TService : class, ILeaderService
    {
        _services.TryAddSingleton<RaftService>();
        _services.TryAddScoped<TService>();
        _services.AddHostedService<LeaderRunner<TService>>();
        return this;
    }
}
