using System.Runtime.CompilerServices;
using Trefoil.Drivers;
using Trefoil.Drivers.Peers;

// Programs compiled against a release look for these types in this assembly.
[assembly: TypeForwardedTo(typeof(PeerCounters))]
[assembly: TypeForwardedTo(typeof(SwimBinding))]
[assembly: TypeForwardedTo(typeof(SwimDriver))]
[assembly: TypeForwardedTo(typeof(SwimDriverConfig))]
[assembly: TypeForwardedTo(typeof(SwimDriverCounters))]
[assembly: TypeForwardedTo(typeof(SwimSnapshot))]
[assembly: TypeForwardedTo(typeof(SwimSockets))]
