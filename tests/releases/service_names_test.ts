/** The header that names a service needs no update of the other side. */
import { assertEquals } from "@std/assert";
import { freePorts } from "../fixtures/process/free_ports.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { chainOf } from "../fixtures/routers/chains.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { startPair, storedBy } from "../fixtures/services/pair_process.ts";
import { until } from "../fixtures/time/until.ts";

const missing = await releaseMissing("39ed5f10");

for (const old of ["kit", "router"]) {
  testOrSkip(
    missing,
    `records flow with the ${old} of the tenth release`,
    async () => {
      const release = await packageOf("39ed5f10");
      await using router = await HostedRouter.start({
        package: old === "router" ? release : undefined,
      });
      const pair = {
        routers: [router.url],
        source: "aufträge",
        sink: "bücher",
        file: `${router.folder}/stored`,
        ports: freePorts(2),
      };
      await using _pair = await startPair(
        pair,
        old === "kit" ? release : undefined,
      );
      await router.apply(
        chainOf("line", [{ source: pair.source }, { sink: pair.sink }]),
      );
      const stored = () => [...storedBy(pair).get(pair.source) ?? []];
      await until(() => stored().length >= 50);
      assertEquals(
        stored().slice(0, 50),
        Array.from({ length: 50 }, (_, at) => at + 1),
      );
    },
  );
}
