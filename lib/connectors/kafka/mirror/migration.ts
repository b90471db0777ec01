// Pure: no I/O, no clock, no randomness.
/** Decides which migrations a topic follows without getting all its rows again. Its messages cannot change. */
import type { MigrationStep } from "../../shared/mirror/migrations/steps.ts";
import { debeziumType } from "./debezium_types.ts";

/** True if the last message of a row is wrong after this step. Plain JSON has the texts of the source. */
export function outdatesMessages(
  step: MigrationStep,
  isPlainJson: boolean,
): boolean {
  switch (step.kind) {
    case "add column":
      // A reader takes a missing field for NULL.
      return step.value !== null;
    case "retype": {
      const [from, to] = [step.from, step.to]
        .map((column) => JSON.stringify(debeziumType(column).schema));
      return !step.keepsValues || !isPlainJson && from !== to;
    }
    case "drop column":
    case "drop partition":
      return false;
    case "rename table":
    case "rename column":
    case "new key":
    case "empty column":
      return true;
  }
}
