using Trefoil.KeyValue.Server.Admin;

namespace Trefoil.Node.Configuration;

/// <summary>A key of any <see cref="SettingType"/>. It reads and writes normalized text.</summary>
internal sealed record TypedKey(
    string Name, string Summary, SettingType Values, Func<NodeConfig, string> Get,
    Func<NodeConfig, string, NodeConfig> With) : ConfigKey(Name, Summary)
{
    public override string Form => Type.Form;

    public override string Default => Show(new NodeConfig());

    internal override SettingType Type => Values;

    /// <summary>The key that sets a CONFIG parameter at start.</summary>
    public static ConfigKey Of(ConfigParameter row) => row.ClusterKey is { } stored && !NodeConfig.HasProperty(stored)
        ? new TypedKey(row.Key, row.Summary!, row.Type, c => c.RangeSetting(stored, row.Default), (c, v) => c.With(stored, v))
        : new TypedKey(
            row.Key, row.Summary!, row.Type, c => c[row.Name],
            (c, v) => c with { Parameters = c.Parameters.SetItem(row.Name, v) });

    public override NodeConfig? Set(NodeConfig config, string text, out string problem) =>
        Parse(text, out problem) is { } value ? With(config, value) : null;

    internal override string ValueIn(NodeConfig config) => Get(config);
}
