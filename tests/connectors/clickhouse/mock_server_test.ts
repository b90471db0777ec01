/** `clickhouse` against a mock of its server. */
import { Code } from "../../../lib/base/errors.ts";
import { clickHouseSink } from "../../../lib/connector/builtin/clickhouse/definition.ts";
import { driver } from "../../../lib/connector/builtin/clickhouse/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { optionsOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";

Deno.test("clickhouse check refuses wrong credentials", async () => {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () =>
      new Response("Code: 516. DB::Exception: (AUTHENTICATION_FAILED)", {
        status: 516,
      }),
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  const options = optionsOf(clickHouseSink, { url, table: "a" });
  await rejection(driver.check!(options, stageOf()), Code.FailedPrecondition);
});
