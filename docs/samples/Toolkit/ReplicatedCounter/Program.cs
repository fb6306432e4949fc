using Trefoil.Hosting;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddTrefoilCluster(builder.Configuration.GetSection("Cluster")).AddRaft<Counter>();

var app = builder.Build();
app.MapGet("/", (IReplicated<Counter> counter) => counter.ReadAsync(state => state.Value));
app.MapPost("/add/{amount}", async (long amount, IReplicated<Counter> counter) =>
    BitConverter.ToInt64(await counter.ProposeAsync(BitConverter.GetBytes(amount))));
app.MapGet("/reaches/{value}", (long value, IReplicated<Counter> counter, CancellationToken aborted) =>
    counter.WaitAsync(state => state.Value >= value, aborted));
app.MapPost("/leave", (IReplicated<Counter> counter) => counter.LeaveAsync());
app.MapHealthChecks("/health");
app.MapHealthChecks("/live", new() { Predicate = check => !check.Tags.Contains("ready") });
app.Run();
