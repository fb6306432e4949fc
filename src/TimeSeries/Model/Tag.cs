namespace Trefoil.TimeSeries.Model;

/// <summary>A name and a value that tell series of one measurement apart.</summary>
internal readonly record struct Tag(string Key, string Value);
