/** Starts the roles of the bench on Deno or on Node.js, with the library of any checkout. Node.js gets the small package. */
import { fileURLToPath } from "node:url";
import { build, stop } from "esbuild";
import packageJson from "../../../package.json" with { type: "json" };
import { Child } from "../../fixtures/process/child.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";

/** Starts a process that has this role. */
export type Subject = (role: string, address: string) => Child;

export interface Subjects {
  readonly library: Subject;
  readonly plain: Subject;
}

/** Prepares the subjects of a checkout. It may fill the empty `folder`. */
type Runtime = (
  checkout: string,
  folder: string,
) => Subjects | Promise<Subjects>;

const here = fileURLToPath(new URL(".", import.meta.url));
const plainPackages = (["@grpc/grpc-js", "protobufjs"] as const)
  .map((name) => `${name}@${packageJson.dependencies[name]}`).join(" ");

export const runtimes: Readonly<Record<string, Runtime>> = {
  deno: (checkout) =>
    subjectsOf((name) => [
      ...[Deno.execPath(), "run", "--quiet", "--no-lock", ...onLoopback],
      `--config=${checkout}/deno.json`,
      `${here}${name}.ts`,
    ]),
  async node(checkout, folder) {
    await new Shell(checkout).output(`deno task pack --client "${folder}"`);
    await Deno.writeTextFile(`${folder}/package.json`, '{"type":"module"}');
    await new Shell(folder).output(
      `npm install --no-audit ./conveyor-client-*.tgz ${plainPackages}`,
    );
    await build({
      entryPoints: [`${here}with_library.ts`, `${here}plain.ts`],
      outdir: folder,
      bundle: true,
      format: "esm",
      packages: "external",
      alias: {
        "@conveyor/grpc/clients": "@conveyor/client",
        "@conveyor/grpc/connector": "@conveyor/client",
      },
    });
    await stop();
    return subjectsOf((name) => ["node", `${folder}/${name}.js`]);
  },
};

function subjectsOf(commandOf: (name: string) => string[]): Subjects {
  const subject = (name: string): Subject => (role, address) =>
    new Child(commandOf(name), role, address, `${here}../../../proto/`);
  return { library: subject("with_library"), plain: subject("plain") };
}
