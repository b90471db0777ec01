/** The connectors that come with the package. */
import { type Connector, namesOf } from "../definition.ts";
import { withGapOption } from "../source/gap_option.ts";
import { clickhouse } from "./clickhouse/definition.ts";
import { elasticsearch } from "./elasticsearch/definition.ts";
import { file } from "./file/definition.ts";
import { generate } from "./generate/definition.ts";
import { http } from "./http/definition.ts";
import { jetstream } from "./jetstream/definition.ts";
import { kafka } from "./kafka/definition.ts";
import { log } from "./log/definition.ts";
import { nats } from "./nats/definition.ts";
import { otlp } from "./otlp/definition.ts";
import { postgres } from "./postgres/definition.ts";
import { redis } from "./redis/definition.ts";
import { s3 } from "./s3/definition.ts";
import { sqlite } from "./sqlite/definition.ts";
import { stdout } from "./stdout/definition.ts";

/** The connectors that a stage can name. */
export const connectors: readonly Connector[] = [
  clickhouse,
  elasticsearch,
  file,
  generate,
  http,
  kafka,
  log,
  nats,
  otlp,
  postgres,
  redis,
  s3,
  sqlite,
  stdout,
].map(withGapOption);

/** The connectors that `buffer` can name. */
export const buffers: readonly Connector[] = [jetstream].map(withGapOption);

export const builtins: readonly Connector[] = [...connectors, ...buffers];

export function connectorNamed(name: string): Connector | undefined {
  return builtins.find((each) => namesOf(each).includes(name));
}
