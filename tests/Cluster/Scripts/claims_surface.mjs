// Prints what a program can use of the TypeScript client in the folder given. A compatible change only adds lines.
import { createRequire } from "node:module";

const folder = process.argv[2];
const ts = createRequire(`${folder}/`)("typescript");
const { config } = ts.readConfigFile(`${folder}/tsconfig.json`, ts.sys.readFile);
const { options } = ts.parseJsonConfigFileContent(config, ts.sys, folder, {}, `${folder}/tsconfig.json`);
const index = `${folder}/src/index.ts`;
const program = ts.createProgram([index], options);
const checker = program.getTypeChecker();
const text = (type) => checker.typeToString(type, undefined, ts.TypeFormatFlags.NoTruncation);
const isOptional = (symbol) => symbol.flags & ts.SymbolFlags.Optional;

const isPublic = (node) =>
  node?.getSourceFile().fileName.startsWith(`${folder}/src/`) &&
  !node.name?.getText().startsWith("#") &&
  !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private) &&
  !ts.getJSDocTags(node).some((tag) => tag.tagName.text === "internal");

function printType(name, type) {
  const print = (fact) => console.log("typescript", name, fact);
  const signatures = [...type.getCallSignatures(), ...type.getConstructSignatures()];
  if (signatures.length === 0) {
    for (const each of type.isUnion() ? type.types : [type]) print(`can be ${text(each)}`);
  }
  for (const signature of signatures.filter((each) => isPublic(each.declaration))) {
    print(`requires ${signature.minArgumentCount} arguments and returns ${text(signature.getReturnType())}`);
    signature.parameters.forEach((each, at) => printType(`${name} argument ${at}`, checker.getTypeOfSymbol(each)));
  }
}

function printWithMembers(name, type) {
  printType(name, type);
  for (const member of type.getProperties().filter((each) => isPublic(each.declarations?.[0]))) {
    printType(`${name}.${member.name}${isOptional(member) ? "?" : ""}`, checker.getTypeOfSymbol(member));
  }
}

for (const alias of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(index)))) {
  const symbol = checker.getAliasedSymbol(alias);
  if (symbol.flags & ts.SymbolFlags.Value) printWithMembers(`value ${alias.name}`, checker.getTypeOfSymbol(symbol));
  if (symbol.flags & ts.SymbolFlags.Type) printWithMembers(alias.name, checker.getDeclaredTypeOfSymbol(symbol));
}
