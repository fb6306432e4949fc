using System.CommandLine;

namespace Trefoil.Cli.Output;

internal static class ParsedOption
{
    /// <summary>An option whose value is valid if <paramref name="parse"/> does not return null.</summary>
    public static Option<T> Of<T>(string name, string form, string description, string expected, Func<string, T> parse) => new(name)
    {
        Description = description,
        HelpName = form,
        CustomParser = result =>
        {
            var value = parse(result.Tokens[0].Value);
            if (value is null)
            {
                result.AddError($"{name} must be {expected}, not '{Screen.Safe(result.Tokens[0].Value)}'.");
            }

            return value;
        },
    };
}
