using Trefoil.Hosting.Testing;

var simulation = new StateMachineSimulation<Counter>(() => new(), random => BitConverter.GetBytes(random.NextInt64(9)))
{
    Observe = counter => counter.Value,
};
simulation.Run(seeds: 20);
Console.WriteLine("passed");
