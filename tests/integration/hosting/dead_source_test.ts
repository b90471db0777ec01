/** Nobody asks an idle source, so its Worker must report a dead server, and the router must miss a blocked Worker. */
import config from "../../../deno.json" with { type: "json" };
import { inFolder } from "../../fixtures/process/in_folder.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("an idle source shows its dead server and its blocked thread, and recovers from both", () =>
  inFolder(async (cwd) => {
    const driver = import.meta.resolve(
      "../../../lib/connectors/generate/source.ts",
    );
    const imports = {
      ...config.imports,
      [driver]: import.meta.resolve("../../fixtures/drivers/failing_source.ts"),
    };
    await Deno.writeTextFile(`${cwd}/map.json`, JSON.stringify({ imports }));
    const deno = [...onLoopback, "--frozen", `--import-map=${cwd}/map.json`];
    await using router = await HostedRouter.start({ cwd, deno });
    const shows = (trouble: RegExp) =>
      until(
        async () => trouble.test((await router.stage("p", "s0"))!.trouble),
        200,
      );
    await router.apply(chainOf("p", [on("generate", {}), on("log", {})]));
    await until(() => router.logged.length === 1);

    await Deno.writeTextFile(`${cwd}/dead`, "");
    await shows(/The server is dead/);
    await Deno.remove(`${cwd}/dead`);
    await shows(/^$/);

    await Deno.writeTextFile(`${cwd}/block`, "");
    await shows(/Connector generate did not answer/);
    await router.process.line("its thread was blocked");
    await until(() => router.logged.length === 2);
    await shows(/^$/);
  }));
