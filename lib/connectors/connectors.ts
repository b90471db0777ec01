/** The connectors that come with the package. */
import type { Role } from "./shared/contract/contract.ts";
import {
  type BufferConnector,
  type Connector,
  namesOf,
  type Spec,
} from "./shared/contract/definition.ts";
import { withGapOption } from "./shared/source/gap_option.ts";
import { clickhouse } from "./clickhouse/definition.ts";
import { disk } from "./disk/definition.ts";
import { elasticsearch } from "./elasticsearch/definition.ts";
import { file } from "./file/definition.ts";
import { pollingFunction } from "./function/definition.ts";
import { generate } from "./generate/definition.ts";
import { http } from "./http/definition.ts";
import { jetstream } from "./jetstream/definition.ts";
import { kafka } from "./kafka/definition.ts";
import { log } from "./log/definition.ts";
import { mysql } from "./mysql/definition.ts";
import { nats } from "./nats/definition.ts";
import { otlp } from "./otlp/definition.ts";
import { postgres } from "./postgres/definition.ts";
import { redis } from "./redis/definition.ts";
import { s3 } from "./s3/definition.ts";
import { sqlite } from "./sqlite/definition.ts";
import { stdout } from "./stdout/definition.ts";
import type { LogPlace } from "../sdk/cursors/rewind.ts";

/** The connectors that a stage can name. */
export const connectors: readonly Connector[] = [
  clickhouse,
  elasticsearch,
  file,
  generate,
  http,
  kafka,
  log,
  mysql,
  nats,
  otlp,
  postgres,
  redis,
  s3,
  sqlite,
  stdout,
].map(withGapOption);

/** The connectors that `buffer` can name. */
export const buffers: readonly BufferConnector[] = [disk, jetstream].map(
  withGapOption,
);

export const builtins: readonly Connector[] = [...connectors, ...buffers];

export function connectorNamed(name: string): Connector | undefined {
  return builtins.find((each) => namesOf(each).includes(name));
}

/** As `connectorNamed`, and a function that is a source has a definition too. */
export function definitionOf(name: string): Connector | undefined {
  return name === pollingFunction.name ? pollingFunction : connectorNamed(name);
}

export function specOf(
  { name, role }: { readonly name: string; readonly role: Role },
): Spec | undefined {
  return definitionOf(name)?.[role];
}

/**
 * Says where a source resumes. Each connector is asked, because an update or a deletion can have removed
 * the connector that wrote the cursor. The cursor of a service can hold a secret, and has no words.
 */
export function wordsOf(cursor: string): string | undefined {
  return [...builtins, pollingFunction]
    .map(({ source }) => source?.words?.(cursor)).find(Boolean);
}

/** As `wordsOf`, for the order of cursors. */
export function placesOf(cursor: string): readonly LogPlace[] {
  return builtins.flatMap(({ source }) => source?.places?.(cursor) ?? []);
}
