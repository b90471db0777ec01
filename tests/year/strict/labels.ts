/** Compares the state that the dashboard shows for each pipeline with what its sinks have got. */
import { ownerHeaders } from "../../fixtures/routers/dashboard_login.ts";
import { TextLineStream } from "../../fixtures/process/text_lines.ts";
import type { PipelineRow } from "../../../lib/router/dashboard/types.ts";
import type { Line } from "./line.ts";
import type { Place } from "./place.ts";

/** Longer than the window of a rate. */
const windowMs = 15_000;

/** Sends nothing for a while. Then "flowing" needs a record in that time, and "idle" needs that none is owed. */
export async function labelFaults(
  place: Place,
  lines: readonly Line[],
): Promise<Map<Line, string>> {
  const before = lines.map(({ ledger }) => ledger.arrivals);
  await place.time.pass(windowMs);
  const rows = await shownPipelines(place);
  const faults = new Map<Line, string>();
  for (const [at, line] of lines.entries()) {
    const { ledger, pipelineIds: [id] } = line;
    const label = rows.find((it) => it.id === id)?.activity;
    if (label === undefined) faults.set(line, `The page lacks ${id}`);
    if (label === "flowing" && ledger.arrivals === before[at]) {
      faults.set(line, `The state is "flowing", but no sink has got a record`);
    }
    if (label === "idle" && ledger.owed(ledger.ownSinks).length > 0) {
      faults.set(line, `The state is "idle", but records wait`);
    }
  }
  return faults;
}

async function shownPipelines({ site }: Place): Promise<PipelineRow[]> {
  const router = site.routers[0]!;
  const url = `${await router.dashboard()}api/live`;
  const { body } = await fetch(url, {
    headers: await ownerHeaders(router.url),
  });
  const events = body!.pipeThrough(new TextDecoderStream())
    .pipeThrough(new TextLineStream());
  for await (const event of events) {
    return JSON.parse(event.slice("data: ".length)).view.pipelines.rows;
  }
  return [];
}
