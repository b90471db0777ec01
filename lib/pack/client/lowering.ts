/**
 * Makes code run on Node.js 20 without a change of its built-ins. The compiler knows which edition of the
 * standard declares a method, so it tells the `some` of an iterator from that of an array:
 *
 *   list.some(isOdd)            stays
 *   set.values().some(isOdd)    becomes ponyfills.IteratorObject.some(set.values(), isOdd)
 *   spare?.transfer(0)          becomes spare && ponyfills.ArrayBuffer.transfer(spare, 0)
 *   set.union(other)            fails the build, until ponyfills.ts has it
 */
import { resolve } from "node:path";
import ts from "typescript";
import { checkout } from "../package_files.ts";
import { ponyfills } from "./ponyfills.ts";

const { factory } = ts;
const newLibrary = /\/lib\.es(202[4-9]|next)\.[\w.]+\.d\.ts$/;
/** Node.js 20 has these parts of the newer editions. */
const present = new Set([
  "asyncDispose",
  "dispose",
  "isWellFormed",
  "toWellFormed",
]);

/** Rewrites these modules of the checkout. They then need `ponyfills` in their scope. */
export function lowering(
  program: ts.Program,
  modules: readonly string[],
): ts.TransformerFactory<ts.SourceFile> {
  const checker = program.getTypeChecker();
  const chosen = new Set(
    modules.map((path) => program.getSourceFile(resolve(checkout, path))),
  );

  /** The declaration of `name`, if Node.js 20 lacks it. */
  function missing(name: ts.MemberName): ts.Declaration | undefined {
    if (present.has(name.text)) return undefined;
    const declaration = checker.getSymbolAtLocation(name)?.valueDeclaration;
    if (
      !declaration || !newLibrary.test(declaration.getSourceFile().fileName)
    ) return undefined;
    // The result of `withResolvers` is a plain object.
    return ownerOf(declaration) === "PromiseWithResolvers"
      ? undefined
      : declaration;
  }

  return (context) => (file) => {
    function visit(node: ts.Node): ts.Node {
      if (ts.isPartOfTypeNode(node)) return node;
      if (ts.isIdentifier(node) && missing(node)) throw unsupported(node);
      if (
        ts.isCallExpression(node) &&
        ts.isPropertyAccessExpression(node.expression)
      ) {
        const access = node.expression;
        const method = missing(access.name);
        if (method) {
          const args = [access.expression, ...node.arguments].map(visit);
          return ponyfillCall(ownerOf(method), access, args as ts.Expression[]);
        }
      }
      return ts.visitEachChild(node, visit, context);
    }
    return chosen.has(file) ? ts.visitEachChild(file, visit, context) : file;
  };
}

function ownerOf({ parent }: ts.Declaration): string {
  return ts.isInterfaceDeclaration(parent) ? parent.name.text : "";
}

function ponyfillCall(
  owner: string,
  access: ts.PropertyAccessExpression,
  args: readonly ts.Expression[],
): ts.Expression {
  const { name, expression: receiver, parent: original } = access;
  const ponyfill = Object(ponyfills)[owner]?.[name.text];
  if (!ponyfill) throw unsupported(name);
  const callee = [owner, name.text].reduce<ts.Expression>(
    (holder, key) => factory.createPropertyAccessExpression(holder, key),
    factory.createIdentifier("ponyfills"),
  );
  const call = factory.createCallExpression(callee, undefined, args);
  // No ponyfill takes options. `length` counts neither an unused receiver nor a default.
  if (args.length > Math.max(ponyfill.length, 2)) throw unsupported(name);
  if (!ts.isOptionalChain(access)) return call;
  if (
    !ts.isIdentifier(receiver) || !ts.isExpressionStatement(original.parent)
  ) throw unsupported(name);
  return factory.createLogicalAnd(receiver, call);
}

function unsupported(name: ts.MemberName): Error {
  const file = name.getSourceFile();
  const { line } = file.getLineAndCharacterOfPosition(name.getStart());
  return new Error(
    `Cannot build @conveyor/client: Node.js 20 lacks "${name.text}" in ${file.fileName}:${
      line + 1
    }. Avoid it, or make it a plain call and add it to ponyfills.ts`,
  );
}
