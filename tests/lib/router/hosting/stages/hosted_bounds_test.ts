import { assertThrows } from "@std/assert";
import { readPipelines } from "../../../../../lib/pipelines/files/pipeline_file.ts";
import { ConveyorError } from "../../../../../lib/base/errors.ts";
import type { Plan } from "../../../../../lib/pipelines/plan/plan.ts";
import { requireRoom } from "../../../../../lib/router/hosting/stages/hosted_bounds.ts";
import { machineWith } from "../../../../fixtures/state/stored_plans.ts";

const code = "export default (r) => r";
const generate = { connector: "generate" };
const change = { function: code };
const out = { connector: "log" };

function chain(id: string, ...parts: object[]): Plan {
  const stages = parts.map((part, at) => ({ id: `s${at}`, ...part }));
  const edges = [stages.map(({ id }) => id).join(" -> ")];
  return readPipelines("p", JSON.stringify({ id, stages, edges }))[0]!.plan;
}

Deno.test("requireRoom() refuses a stage beyond the bound, and names the flag", () => {
  const bounds = { hostedStagesMax: 4, functionsMax: 4 };
  const stored = machineWith([chain("a", generate, out)]).state.pipelines;
  requireRoom(chain("b", generate, out), stored, bounds);
  requireRoom(chain("a", generate, change, change, out), stored, bounds);
  assertThrows(
    () => requireRoom(chain("b", generate, change, out), stored, bounds),
    ConveyorError,
    "at most 4 connectors and functions with all other pipelines (the router's --max-hosted-stages raises this bound), found 5",
  );
});

Deno.test("requireRoom() counts a source with a function as a function", () => {
  const bounds = { hostedStagesMax: 100, functionsMax: 1 };
  const stored =
    machineWith([chain("a", generate, change, out)]).state.pipelines;
  const poll = { function: { code, every: "1m" } };
  requireRoom(chain("b", generate, out), stored, bounds);
  assertThrows(
    () => requireRoom(chain("b", poll, out), stored, bounds),
    ConveyorError,
    "--max-functions raises this bound), found 2",
  );
});

Deno.test("requireRoom() accepts a change that adds no stage above a lowered bound", () => {
  const bounds = { hostedStagesMax: 1, functionsMax: 0 };
  const stored =
    machineWith([chain("a", generate, change, out)]).state.pipelines;
  requireRoom(chain("a", generate, change, out), stored, bounds);
  requireRoom(chain("b", { source: "shop" }, { sink: "db" }), stored, bounds);
  assertThrows(() => requireRoom(chain("b", generate, out), stored, bounds));
});
