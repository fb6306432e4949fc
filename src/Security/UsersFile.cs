namespace Trefoil.Security;

/// <summary>The users of a static cluster, in the format of Redis' ACL file: <c>user NAME RULE...</c> on each line.</summary>
internal static class UsersFile
{
    /// <summary>The users; null, and the first problem with its line number, if the text is wrong.</summary>
    public static IReadOnlyList<User>? Read(string text, Func<User, string?> check, out string problem)
    {
        var (users, number) = (new List<User>(), 0);
        foreach (var line in text.TrimStart('\uFEFF').ReplaceLineEndings("\n").Split('\n'))
        {
            number++;
            var words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            if (words is [] or [['#', ..], ..])
            {
                continue;
            }

            User? user = null;
            var wrong = words is not ["user", var name, ..] ? "expected 'user NAME RULE...'"
                : users.Exists(known => known.Name == name) ? $"user '{name}' is defined twice"
                : UserRules.NameProblem(name)
                    ?? ((user = UserRules.Apply(new(name), words[2..], out var reason)) is null ? reason : check(user));
            if (wrong is not null)
            {
                problem = $"line {number}: {wrong}";
                return null;
            }

            users.Add(user!);
        }

        problem = "";
        return users;
    }

    public static string Write(IEnumerable<User> users) =>
        string.Concat(users.Select(user => $"user {user.Name} {UserRules.Write(user)}\n"));
}
