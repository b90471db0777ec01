/**
 * `proto`: writes the contract into a user's project. Protobuf knows a file by its import path, and one
 * process can have only one `common.proto`. So these files import each other under `conveyor/`.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { systemReasonOf } from "../../../base/platform.ts";
import { protoLines } from "../../../../proto/texts.ts";
import type { Call } from "../../command.ts";
import { pathWord } from "../once/next_steps.ts";
import { requirePermissions } from "../../../pipelines/files/require_permissions.ts";

/** Only a file with this first line is replaced. */
const header = '// Written by "conveyor proto". Do not edit.\n\n';
const goModuleDefault = "service";

interface GoModule {
  readonly path: string;
  /** The folder of its go.mod, if it has one. */
  readonly root?: string;
}

export function writeContract({ words, flags, say }: Call): void {
  const folder = words[0]!, target = join(folder, "conveyor");
  requirePermissions({ read: [folder], write: [folder] });
  const found = goModuleAround(resolve(folder));
  const go = { ...found, path: flags.text("go-module") ?? found.path };
  if (!/^[\w.~-]+(\/[\w.~-]+)*$/.test(go.path)) {
    const rule = 'must be a module path such as "example.com/shop"';
    throw invalidArgument("--go-module", rule, go.path);
  }
  const names = Object.keys(protoLines);
  try {
    const foreign = names.filter((name) =>
      existsSync(join(target, name)) &&
      !readFileSync(join(target, name), "utf8").startsWith(header.trim())
    );
    if (foreign.length > 0) {
      throw new Error(`it has another ${foreign.join(", ")}`);
    }
    mkdirSync(target, { recursive: true });
    for (const name of names) {
      writeFileSync(join(target, name), fileText(name, go.path));
    }
  } catch (cause) {
    const text = `Cannot write the contract into ${quote(target)}: ${
      systemReasonOf(cause)
    }. Name another folder`;
    throw new ConveyorError(Code.InvalidArgument, text, { cause });
  }
  say(`Wrote ${names.length} files into ${target}. Next, generate the stubs.`);
  say(nextSteps(pathWord(folder), go));
}

function fileText(name: string, goModule: string): string {
  // Without "Proto", the class of trace.proto could clash with a message "Trace".
  const javaClass = name.replace(
    /(?:^|[_.])(.)/g,
    (_, first: string) => first.toUpperCase(),
  );
  return header + protoLines[name]!.join("\n")
    .replace(/^import "(?!google\/)/gm, 'import "conveyor/')
    .replace(
      /^package conveyor\.(\w+);$/m,
      `$&

option go_package = "${goModule}/conveyor/$1pb";
option java_multiple_files = true;
option java_outer_classname = "${javaClass}";
option java_package = "conveyor.$1";`,
    );
}

/** Finds the nearest go.mod, as Go does. */
function goModuleAround(folder: string): GoModule {
  try {
    const text = readFileSync(join(folder, "go.mod"), "utf8");
    const path = /^\s*module\s+"?([^\s"]+)/m.exec(text)![1]!;
    return { path, root: relative(".", folder) || "." };
  } catch {
    const above = dirname(folder);
    return above === folder ? { path: goModuleDefault } : goModuleAround(above);
  }
}

function nextSteps(folder: string, { path, root }: GoModule): string {
  const files = `-I ${folder} ${folder}/conveyor/*.proto`;
  const out = pathWord(root ?? ".");
  const init = root === undefined ? `\n  go mod init ${path}` : "";
  return `
Python, with grpcio-tools:
  python -m grpc_tools.protoc ${files} --python_out=. --grpc_python_out=.

Go, with protoc-gen-go and protoc-gen-go-grpc:${init}
  protoc ${files} --go_out=module=${path}:${out} --go-grpc_out=module=${path}:${out}

Java, with protoc-gen-grpc-java (Maven and Gradle do this for src/main/proto):
  protoc ${files} --java_out=. --grpc-java_out=.`;
}
