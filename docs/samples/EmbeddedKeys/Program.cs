using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Client;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;

var port = int.Parse(args[1], CultureInfo.InvariantCulture);
var config = NodeConfig.StartDefaults with
{
    DataDir = args[0],
    RespPort = port,
    ApiPort = port + 1,
    LineProtocolPort = port + 2,
    RpcPort = port + 3,
    SwimPort = port + 4,
};
var time = TimeProvider.System;
var (host, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, time, CancellationToken.None);
await using var node = host ?? throw new InvalidOperationException(failure!.Message);

// On a busy machine, a new node can need more than the default 5 s before it serves keys.
var options = new ClusterClientOptions { Deadline = TimeSpan.FromSeconds(60) };
await using var client = new ClusterClient([new HostPort("127.0.0.1", port)], options, time);
Console.WriteLine((await client.SendAsync("SET", "greeting", "hello")).Text); // OK, or the error
Console.WriteLine((await client.SendAsync("GET", "greeting")).Text); // hello
