/** Reads a whole input with `format: container` or `multiline`, for the commands that read as a source does. */
import { log } from "../../base/log.ts";
import type { ReadOptions } from "../shared/formats/format.ts";
import type { RowEnd } from "../shared/formats/row.ts";
import { type Row, RowList } from "../shared/formats/row_list.ts";
import { RowReader } from "../shared/formats/row_reader.ts";
import { type ReadAt, readWholeFile } from "../shared/formats/whole_file.ts";
import type { ContainerLine } from "./container_line.ts";
import type { FileSourceOptions } from "./definition.ts";
import { eventStartTest } from "./event_pattern.ts";
import { firstBookmark } from "./file_cursor.ts";
import { type EventOutput, LogEvents } from "./log_events.ts";

type Time = ContainerLine["eventTime"] | undefined;

/** Each row has the number of its first line. The end of the input ends the last event. */
export async function* eventRows(
  source: FileSourceOptions,
  path: string,
  options: ReadOptions,
  readAt: ReadAt,
): AsyncGenerator<readonly (Row & { readonly time: Time })[]> {
  const beginsEvent = source.multiline && eventStartTest(source.multiline);
  const rows = new EventList(), settings = { ...source, beginsEvent };
  const events = new LogEvents(rows, firstBookmark(""), path, settings, log);
  const reader = new RowReader(events, options, events);
  for await (const _ of readWholeFile(reader, readAt)) {
    // Without cursors, the notes on open events would only pile up.
    events.takeOpen();
    const times = rows.times.splice(0);
    yield rows.take().map((row, at) => ({ ...row, time: times[at] }));
  }
}

class EventList extends RowList implements EventOutput {
  /** One for each row. */
  readonly times: Time[] = [];

  override endRow(end: RowEnd, fault?: string): void {
    super.endRow(end, fault);
    this.times.push(undefined);
  }

  endEvent(seen: RowEnd, _key: string, line: number, time: Time): void {
    super.endRow({ ...seen, line });
    this.times.push(time);
  }
}
