/** A sample of the records that leave the selected stage. It starts with a button, because payloads can be private. */
import type { PassingRecords } from "../types.ts";
import { changed, live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { loginStep } from "./login.ts";
import { searchOf } from "./route.ts";
import { notice } from "./widgets.ts";

const shownMax = 10;

let sample: {
  readonly search: string;
  readonly stream: EventSource;
  shown?: PassingRecords;
} | undefined;

function selection(): string {
  const { pipeline = "", stage = "" } = live.route;
  return searchOf({ pipeline, stage });
}

/** Forgets the records if the user leaves the stage or loses the role. A hidden tab only stops. */
export function followRecords(): void {
  const isWanted = live.session?.mayOperate && live.route.view === "pipeline" &&
    sample?.search === selection();
  if (!isWanted || document.hidden) sample?.stream.close();
  if (!isWanted) sample = undefined;
}

function start(): void {
  const search = selection(), stream = new EventSource(`api/records?${search}`);
  const into: typeof sample = sample = { search, stream };
  const add = ({ records, error }: PassingRecords): void => {
    into.shown = {
      records: [...records.toReversed(), ...into.shown?.records ?? []].slice(
        0,
        shownMax,
      ),
      error: into.shown?.error || error,
    };
    changed();
  };
  stream.onmessage = ({ data }) => add(JSON.parse(data));
  stream.onerror = () => {
    stream.close();
    add({ records: [], error: "The stream of records has ended." });
  };
}

export function passingRecords(): Child {
  if (!live.session?.mayOperate) {
    return notice(
      "calm",
      "To see errors and records, ",
      loginStep(live.session),
    );
  }
  const isOpen = sample && sample.stream.readyState !== EventSource.CLOSED;
  const onclick = (): void => {
    if (isOpen) sample?.stream.close();
    else start();
    changed();
  };
  const { records, error } = sample?.shown ?? {};
  return h(
    "section.card.passing",
    {},
    h(
      "div.bar",
      {},
      h("h2", {}, "Passing records"),
      h("span.dim.end", {}, "A sample, newest first"),
      h("button", { onclick }, isOpen ? "Stop" : "Show records"),
    ),
    error && notice("warn", error),
    records?.length === 0 && isOpen && h("p.dim", {}, "Waiting for a record."),
    records?.map(({ id, payload }) =>
      h(
        "div",
        {},
        h("small.dim", {}, id),
        h("pre", {}, payload || "(no payload)"),
      )
    ),
  );
}
