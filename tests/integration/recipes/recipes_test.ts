/**
 * Goal: the README and each recipe of `docs/tasks/recipes.md` work as written, for a new user. Method: the tarball is
 * packed and installed once. Each recipe runs in an empty folder with an empty HOME, and a file of `checks/` checks
 * what arrived. This needs npm's registry.
 *
 * After `--`, a heading chooses one recipe, and `checkout` runs the sources instead of the tarball. `README` follows
 * the README, which is too slow to share a job with all recipes.
 */
import { checkout } from "../../../lib/pack/package_files.ts";
import {
  Recipe,
  type RecipeChecks,
  sectionsOf,
} from "../../fixtures/manual/recipe.ts";
import { withPrefix } from "../../fixtures/package/npm_prefix.ts";
import { packInto } from "../../fixtures/package/tarballs.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { python } from "../../fixtures/servers/grpc_python.ts";
import { checks as again } from "./checks/again.ts";
import { checks as avro } from "./checks/avro.ts";
import { checks as dedupe } from "./checks/dedupe.ts";
import { checks as deploy } from "./checks/deploy.ts";
import { checks as functions } from "./checks/functions.ts";
import { checks as iceberg } from "./checks/iceberg.ts";
import { checks as lookups } from "./checks/lookups.ts";
import { checks as media } from "./checks/media.ts";
import { checks as mysql } from "./checks/mysql.ts";
import { checks as nightly } from "./checks/nightly.ts";
import { checks as parquet } from "./checks/parquet.ts";
import { checks as query } from "./checks/query.ts";
import { checks as repair } from "./checks/repair.ts";
import { checks as repeats } from "./checks/repeats.ts";
import { checks as services } from "./checks/services.ts";
import { checks as telemetry } from "./checks/telemetry.ts";
import { checks as trial } from "./checks/trial.ts";
import { checks as windows } from "./checks/windows.ts";
import { followReadme } from "./readme.ts";

const developer = new Shell(checkout);
const sections = sectionsOf(
  Deno.readTextFileSync(`${checkout}/docs/tasks/recipes.md`),
);
const checks: RecipeChecks = {
  ...again,
  ...avro,
  ...dedupe,
  ...deploy,
  ...functions,
  ...iceberg,
  ...lookups,
  ...media,
  ...mysql,
  ...nightly,
  ...parquet,
  ...query,
  ...repair,
  ...repeats,
  ...services,
  ...telemetry,
  ...trial,
  ...windows,
};
const chosen = Deno.args.filter((word) =>
  sections.has(word) || word === "README"
);

const npmMissing = await developer.lacks("npm");
let installed: Promise<Record<string, string>> | undefined;

if (chosen.includes("README")) {
  testOrSkip(
    npmMissing ?? python.missing,
    "each block of the README",
    () =>
      inFolder(async (folder) =>
        await followReadme(folder, await withPrefix())
      ),
  );
}

// Each recipe is a test of its own, so that it has its own time limit.
for (const heading of chosen.length > 0 ? chosen : sections.keys()) {
  const entry = checks[heading];
  if (entry === undefined) continue;
  const { missing, check } = typeof entry === "function"
    ? { missing: undefined, check: entry }
    : entry;
  testOrSkip(
    npmMissing ?? missing,
    `recipe: ${heading}`,
    () =>
      inFolder(async (folder) => {
        await using recipe = newUser(
          heading,
          folder,
          await (installed ??= install()),
        );
        await recipe.init();
        await check(recipe);
      }),
  );
}

/** Installs the command without the README, and returns the variables that a shell needs for it. */
async function install(): Promise<Record<string, string>> {
  const env = await withPrefix(), prefix = env.NPM_CONFIG_PREFIX!;
  const installer = new Shell(prefix, env);
  if (Deno.args.includes("checkout")) {
    const { denoDir } = JSON.parse(await developer.output("deno info --json"));
    await installer.output(`mkdir bin; cat > bin/conveyor <<'END'
#!/bin/sh
DENO_DIR=${denoDir} exec ${Deno.execPath()} run -A --config ${checkout}/deno.json ${checkout}/clients/ctl/conveyor.ts "$@"
END
      chmod +x bin/conveyor`);
  } else {
    const tarball = await packInto(prefix);
    await installer.output(`npm install -g ./${tarball}`);
  }
  return env;
}

function newUser(
  heading: string,
  folder: string,
  env: Record<string, string>,
): Recipe {
  const [grpc, http] = freePorts(2);
  Deno.mkdirSync(`${folder}/home`);
  Deno.mkdirSync(`${folder}/work`);
  return new Recipe(sections.get(heading)!, `${folder}/work`, {
    ...env,
    HOME: `${folder}/home`,
    DENO_DIR: `${folder}/home/.cache/deno`,
    CONVEYOR_LISTEN_ADDR: `127.0.0.1:${grpc}`,
    CONVEYOR_HTTP_ADDR: `127.0.0.1:${http}`,
    CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
  });
}
