using System.Globalization;
using System.Reflection;

namespace Trefoil.Cluster.Compatibility;

/// <summary>What a program can use of an assembly, as lines. A compatible change only adds lines.</summary>
internal static class PublicApi
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance
        | BindingFlags.Static | BindingFlags.DeclaredOnly;

    public static IEnumerable<string> Of(Assembly assembly) =>
        assembly.GetExportedTypes().Concat(assembly.GetForwardedTypes().Where(type => type.IsVisible))
            .SelectMany(type =>
                Facts(type).Append($"in {assembly.GetName().Name}").Select(fact => $"api {type} {fact}"));

    private static IEnumerable<string> Facts(Type type) =>
    [
        .. type.GetInterfaces().Append(type.BaseType).Where(parent => parent is { IsVisible: true })
            .Select(parent => $"is {parent}"),
        .. type.IsSealed ? [] : new[] { $"can be extended, with {type.GetMethods(Declared).Count(m => m.IsAbstract)} abstract" },
        .. type.GetFields(Declared).Where(field => field.IsPublic || field.IsFamily).Select(Field),
        .. type.GetMembers(Declared).OfType<MethodBase>().Where(method => method.IsPublic || method.IsFamily).Select(Method),
    ];

    // Callers compile the values of enums into their own code.
    private static string Field(FieldInfo field) => field is { IsLiteral: true, FieldType.IsEnum: true }
        ? string.Create(CultureInfo.InvariantCulture, $"{field.Name} = {field.GetRawConstantValue()}")
        : $"{(field.IsStatic ? "static " : "")}{field}";

    // Names and defaults of parameters matter to callers' source.
    private static string Method(MethodBase method) =>
        $"{(method.IsStatic ? "static " : "")}{(method as MethodInfo)?.ReturnType} {method.Name}("
        + string.Join(", ", method.GetParameters().Select(p => $"{p.ParameterType} {p.Name}{(p.IsOptional ? "?" : "")}"))
        + ")";
}
