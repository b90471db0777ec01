/** Targets that are known before the first write, and are opened together. */
import type { StageContext, Writer } from "../contract/contract.ts";
import type { TargetDriver } from "./target_writer.ts";

export interface TargetSetup<Options> {
  readonly options: Options;
  readonly stage: StageContext;
}

export interface TargetSet extends Omit<Writer, "write"> {
  /** One for each setup. */
  readonly writes: readonly Writer["write"][];
}

/** Checks all targets, and then opens them. The set closes the driver. */
export async function openTargetSet<Options>(
  driver: TargetDriver<Options>,
  setups: readonly TargetSetup<Options>[],
): Promise<TargetSet> {
  await using opened = new AsyncDisposableStack();
  opened.defer(async () => await driver.close?.());
  const writers: Writer[] = [];
  for (const { options, stage } of setups) {
    const warnings = await driver.check?.(options, stage) ?? [];
    warnings.forEach((text) => stage.log.warn(text));
  }
  for (const { options, stage } of setups) {
    const writer = await driver.open(options, stage);
    writers.push(opened.adopt(writer, async () => await writer.close?.()));
  }
  const resources = opened.move();
  return {
    writes: writers.map((writer) => writer.write.bind(writer)),
    async finish(waitMs) {
      for (const writer of writers) await writer.finish?.(waitMs);
    },
    close: () => resources.disposeAsync(),
  };
}
