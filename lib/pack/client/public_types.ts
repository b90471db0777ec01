/** Keeps only the declarations that the exports need. The others name packages that users do not have. */
import { posix } from "node:path";
import * as ts from "typescript/ast";
import { startCompiler } from "../javascript.ts";

/** `files` has the compiler's output by path. The result has `entry`, and the needed parts of other `.d.ts` files. */
export async function publicTypes(
  files: ReadonlyMap<string, string>,
  entry: string,
): Promise<Map<string, string>> {
  await using compiler = startCompiler();
  const parts = new Map<string, Part[]>();
  const kept = new Map<string, Set<string>>();

  /** Without `name`, it keeps all that the file declares. */
  async function keep(path: string, name?: string): Promise<void> {
    if (!parts.has(path)) {
      const file = await compiler.createSourceFile(path, files.get(path)!);
      parts.set(path, file.sourceFile.statements.flatMap(partsOf));
      kept.set(path, new Set(["export {};"]));
    }
    for (const part of parts.get(path)!) {
      if (name !== undefined && part.name !== name) continue;
      if (kept.get(path)!.has(part.text)) continue;
      kept.get(path)!.add(part.text);
      for (const use of part.uses()) await keep(pathOf(use, path), use.name);
    }
  }

  await keep(entry);
  return new Map(
    kept.entries().map(([path, texts]) => [path, `${[...texts].join("\n")}\n`]),
  );
}

/** A declaration, or one name of an import or an export. */
interface Part {
  readonly name: string | undefined;
  readonly text: string;
  uses(): Iterable<Use>;
}

interface Use {
  readonly name: string;
  /** The module, unless the name is in the same file. */
  readonly from?: ts.Node | undefined;
}

function pathOf({ name, from }: Use, user: string): string {
  if (!from) return user;
  const specifier: string = JSON.parse(from.getText());
  if (specifier.startsWith(".")) {
    return posix.join(user, "..", specifier).replace(/\.js$/, ".d.ts");
  }
  throw new Error(
    `Cannot build @conveyor/client: a public type in ${user} needs "${name}" of ${specifier}`,
  );
}

function partsOf(statement: ts.Statement): Part[] {
  if (ts.isImportDeclaration(statement) || ts.isExportDeclaration(statement)) {
    return linksOf(statement);
  }
  const declaration = ts.isVariableStatement(statement)
    ? statement.declarationList.declarations[0]!
    : statement;
  return [{
    name: ts.getNameOfDeclaration(declaration as ts.Declaration)?.getText(),
    text: statement.getFullText().trim(),
    uses: () => usesOf(statement),
  }];
}

function linksOf(
  statement: ts.ImportDeclaration | ts.ExportDeclaration,
): Part[] {
  const list = ts.isImportDeclaration(statement)
    ? statement.importClause?.namedBindings
    : statement.exportClause;
  if (!list || !("elements" in list)) return [];
  return list.elements.map((element) => ({
    name: element.name.text,
    text: statement.getText().replace(
      list.getText(),
      `{ ${element.getText()} }`,
    ),
    uses: () => [{
      name: (element.propertyName ?? element.name).text,
      from: statement.moduleSpecifier,
    }],
  }));
}

function usesOf(node: ts.Node): Use[] {
  if (ts.isIdentifier(node)) return [{ name: node.text }];
  const uses: Use[] = [];
  if (ts.isImportTypeNode(node) && node.qualifier) {
    uses.push({ name: node.qualifier.getText(), from: node.argument });
  }
  node.forEachChild((child) => void uses.push(...usesOf(child)));
  return uses;
}
