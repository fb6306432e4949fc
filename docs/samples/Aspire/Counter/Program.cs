using StackExchange.Redis;

var connection = Environment.GetEnvironmentVariable("ConnectionStrings__db")
    ?? throw new InvalidOperationException("Run the AppHost, which sets ConnectionStrings__db.");
await using var redis = await ConnectionMultiplexer.ConnectAsync(connection);
Console.WriteLine($"run number {await redis.GetDatabase().StringIncrementAsync("runs")}");
