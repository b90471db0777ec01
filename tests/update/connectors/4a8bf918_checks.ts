/**
 * The update from release 4a8bf918 has the checks of 7948727. A producer without numbers also pushes through
 * both versions to a service at an address, and each of its records keeps one idempotency key.
 */
import { assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { transactionChecks } from "./7948727_checks.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function producerChecks(update: Update): Promise<UpdateChecks> {
  const checks = await transactionChecks(update);
  const { routers, stack, applyLine } = update;
  const numbersByKey = new Map<string, number>();
  const { url } = stack.use(
    await serveSink(
      ({ id, json }) => void numbersByKey.set(`${id!.idempotencyKey}`, json.n),
      { address: "127.0.0.1:0", signals: false },
    ),
  );
  await applyLine("pushed", [{ source: "pushed" }, { sink: { url } }]);
  const source = stack.use(await SourceClient.connect(routers.urls, "pushed"));

  return {
    ...checks,

    async load(rows) {
      await checks.load!(rows);
      await source.push(rows.map((json) => ({ json })));
    },

    async atEnd(sent) {
      await checks.atEnd(sent);
      await source.close();
      const numbers = new Set(numbersByKey.values());
      assertEquals([numbersByKey.size, numbers.size], [sent, sent]);
    },
  };
}
