/** The manual's shop in a folder outside the checkout, with `@conveyor/client`. The command is installed beside it. */
import { checkout } from "../../../lib/pack/package_files.ts";
import packageJson from "../../../package.json" with { type: "json" };
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { packInto } from "../../fixtures/package/tarballs.ts";
import { Shell } from "../../fixtures/process/shell.ts";

export const page = "docs/tasks/shop.md";

export interface Runtime {
  /** The npm package that has the runtime, unless it is on the PATH. */
  readonly from?: string;
  readonly program: string;
  /** The arguments that run a file together with `probe.js`. */
  readonly run: string;
  /** The arguments that run the unit test. */
  readonly test: string;
}

export const runtimes: Readonly<Record<string, Runtime>> = {
  node: {
    program: "node",
    run: "--expose-gc --import ./probe.js",
    test: "--test order.test.ts",
  },
  bun: {
    from: "bun@1.5.0",
    program: "bun",
    run: "--preload ./probe.js",
    test: "test",
  },
  deno: {
    program: "deno",
    run: "run -A --v8-flags=--expose-gc --preload ./probe.js",
    test: "test -A",
  },
};

/** On SIGUSR2, a program prints the bytes that it still uses after a garbage collection. */
const probe = `import process from "node:process";
const collect = () => globalThis.Bun ? Bun.gc(true) : gc();
process.on("SIGUSR2", () => {
  collect();
  setImmediate(() => {
    collect();
    const { heapUsed, external } = process.memoryUsage();
    console.log("uses " + (heapUsed + external) + " bytes");
  });
});
console.log("pid " + process.pid);`;

/** Follows the page's steps in `folder`, adds a compiler, and returns the shop's folder. */
export async function install(folder: string): Promise<string> {
  await packInto(`${folder}/conveyor`);
  await new Shell(checkout).output(`cp -r docs ${folder}/conveyor
    npm install -g --no-audit --prefix ${folder} ${folder}/conveyor/conveyor-grpc-*.tgz`);
  const shop = `${folder}/shop`;
  await Deno.mkdir(shop);
  await new Shell(shop, { npm_config_audit: "false", PATH: pathOf(shop) })
    .output(
      `${await blockUnder(page, "Install")}
    npm install @types/node@26 typescript@${packageJson.devDependencies.typescript}`,
    );
  await Deno.writeTextFile(`${shop}/probe.js`, probe);
  return shop;
}

/** The variable PATH, with the installed command first. */
export function pathOf(shop: string): string {
  return `${shop}/../bin:${Deno.env.get("PATH")}`;
}

/** Installs the runtime, and returns its command. */
export async function commandOf({ from, program }: Runtime): Promise<string> {
  if (!from) return program;
  const path = await new Shell(checkout).output(
    `npx -y --prefer-offline ${from} -p process.execPath`,
  );
  return path.trim();
}
