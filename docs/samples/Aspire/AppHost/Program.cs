using Microsoft.Extensions.Configuration;
using Trefoil.Aspire.Hosting;

var builder = DistributedApplication.CreateBuilder(args);

// With the .NET tool installed, AddTrefoil("db") is enough. This uses the launcher of the checkout.
var program = builder.Configuration["program"] ?? Path.GetFullPath("../../../../trefoil", builder.AppHostDirectory);
var db = builder.AddTrefoil("db", builder.Configuration.GetValue<int?>("port"), program: program);
if (builder.Configuration["data"] is { } data)
{
    db.WithDataDirectory(data);
}

builder.AddProject<Projects.Counter>("counter").WithReference(db).WaitFor(db);

builder.Build().Run();
