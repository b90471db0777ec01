/** A source without a router, for the tests of lag. */
import { connectorNamed } from "../../../lib/connectors/connectors.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  optionsOf,
  Reading,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";

export async function sourceOf(connector: string, given: object) {
  const spec = connectorNamed(connector)!.source!;
  const { driver } = await spec.load();
  const reader = await driver.open(optionsOf(spec, given), stageOf()) as Reader;
  const { signal } = new AbortController();
  return {
    lagAfter: async (cursor?: string) =>
      (await reader.lag!.measure(new Map([[0, cursor]]), signal)).amount,
    /** The cursors of the first records. */
    async cursors(count: number): Promise<string[]> {
      await using reading = new Reading(reader);
      return (await reading.take(count)).map(({ cursor }) => cursor);
    },
    [Symbol.asyncDispose]: async () => await reader.close?.(),
  };
}
