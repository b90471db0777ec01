/** Reads the first records of a source with its driver. No cursor is stored, so the server forgets nothing. */
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import { fieldsText, type Log, logTo } from "../../../base/log.ts";
import { optionStyle } from "../../../base/option_words.ts";
import { inTime } from "../../../base/pause.ts";
import { secretHider } from "../../../base/secret_hider.ts";
import { unreadableType } from "../../../base/unreadable_type.ts";
import { advised } from "../../../base/problem.ts";
import { specOf } from "../../../connectors/connectors.ts";
import { resolvedOptions } from "../../../connectors/connector_options.ts";
import type {
  PipelineTypes,
  Reader,
} from "../../../connectors/shared/contract/contract.ts";
import type { NamedConnector } from "../../../connectors/shared/contract/defined_options.ts";
import { loadDriver } from "../../../router/hosting/worker/load_driver.ts";
import { peekRecordsMax } from "../../../connectors/shared/limits.ts";
import { runKeys } from "../../../connectors/shared/login/aws_run_keys.ts";
import { InputProgress } from "../../../connectors/shared/source/input_progress.ts";
import { fieldTypes } from "../../../connectors/shared/sql/field_types.ts";
import { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { asRecords } from "../../../core/records/blocks/block_records.ts";
import { BatchView } from "../../../core/records/batch_view.ts";
import {
  Grants,
  type Variables,
} from "../../../router/hosting/stages/grants.ts";
import { resolveConnector } from "../../../router/hosting/stages/secrets.ts";
import {
  type DataType,
  unknownType,
} from "../../../connectors/shared/column_types/data_type.ts";
import { joined } from "../../../connectors/shared/column_types/widening.ts";
import type { Record } from "../../../../proto/messages/common.ts";

/** Bytes of payloads after which `peek` reads no further record. */
const peekBytesMax = 16 * 1024 * 1024;

const stageName = { pipelineId: "peek", stageId: "peek" };

/** What each look at a source or a target needs. */
export interface Look {
  readonly timeoutMs: number;
  readonly variables?: Variables;
}

export class Sample implements PipelineTypes {
  readonly records: Record[] = [];
  /** What the source has announced. */
  type: DataType = unknownType;
  readonly #recordsMax: number;
  #bytes = 0;
  readonly #ending = new AbortController();

  private constructor(recordsMax: number) {
    this.#recordsMax = recordsMax;
  }

  /** Messages have no secrets. With a `recordsMax` of 0, the sample ends when the source announces its columns. */
  static async of(
    source: NamedConnector,
    { timeoutMs, variables }: Look,
    note: (text: string) => void,
    recordsMax: number = peekRecordsMax,
    listsTables = false,
  ): Promise<Sample> {
    const { stage, secrets } = await resolveConnector(
      source,
      new Grants(true, {}, variables),
    );
    const options = resolvedOptions(stage, secrets),
      hide = secretHider(secrets);
    const sample = new Sample(recordsMax), ending = sample.#ending;
    const log = logTo(({ level, message, fields, problem }) => {
      const text = hide(advised(message, problem?.advice) + fieldsText(fields));
      if (level !== "debug") {
        note(`${level === "info" ? "Note" : "Warning"}: ${text}`);
      }
    });
    const read = async (): Promise<Sample> => {
      const driver = await loadDriver(specOf(stage)!, {
        ...stage,
        ...stageName,
      }, options);
      const context = {
        ...stageName,
        nodeId: 1,
        log,
        countValues: () => {},
        run: {
          id: "peek",
          listsTables,
          isSample: true,
          outputClosed: () => Promise.resolve(),
          awsKeys: runKeys(),
          input: new InputProgress(),
          wrote: () => {},
        },
        types: sample,
      };
      const reader = await driver.open(options, context) as Reader;
      try {
        await sample.#fill(reader, ending, log).catch((error) => {
          if (recordsMax > 0 || !ending.signal.aborted) throw error;
        });
        return sample;
      } finally {
        ending.abort();
        await reader.close?.();
      }
    };
    try {
      if (await inTime(timeoutMs, read())) return sample;
      throw new ConveyorError(
        Code.Unavailable,
        `the source took longer than ${timeoutMs} ms${
          optionStyle() === "call" ? "" : " (--timeout-ms)"
        }`,
      );
    } catch (error) {
      ending.abort();
      const { code, message } = asConveyorError(error);
      throw new ConveyorError(code, `Cannot peek: ${hide(message)}`);
    }
  }

  /** True if the source may have more records. */
  get isFull(): boolean {
    return this.records.length >= this.#recordsMax ||
      this.#bytes >= peekBytesMax;
  }

  /** The types that a load would give the fields of the readable records. */
  get fields(): { field: string; type: string }[] {
    const batch = new BatchBuilder();
    for (const record of this.records) {
      if (record.recordType !== unreadableType) batch.add(record);
    }
    if (batch.count === 0 && this.#recordsMax > 0) return [];
    return fieldTypes(viewOf(batch), this.type);
  }

  /** The rows of a query on a catalog. */
  rows<Row>(): Row[] {
    const decoder = new TextDecoder();
    return this.records.map(({ payload }) =>
      JSON.parse(decoder.decode(payload))
    );
  }

  announce(type: DataType): Promise<void> {
    this.type = joined(this.type, type);
    const hasColumns = type.kind === "object" && type.fields.length > 0;
    if (this.#recordsMax > 0 || !hasColumns) return Promise.resolve();
    this.#ending.abort();
    return Promise.reject(this.#ending.signal.reason);
  }

  load(): ReturnType<PipelineTypes["load"]> {
    return Promise.resolve({ atSource: this.type, earlier: unknownType });
  }

  async #fill(
    reader: Reader,
    ending: AbortController,
    log: Log,
  ): Promise<void> {
    const partitions = await reader.partitions?.() ?? 1, { signal } = ending;
    for (let partition = 0; partition < partitions; partition++) {
      for await (
        const event of reader.read({
          partition,
          cursor: undefined,
          until: "now",
          signal,
        })
      ) {
        if (event.kind === "end") break;
        if (event.kind === "gap") log.warn(event.what);
        if (event.kind !== "records") continue;
        if (event.type) await this.announce(event.type);
        const view = viewOf(asRecords(event.batch));
        for (let i = 0; i < view.count; i++) {
          this.records.push(view.record(i));
          this.#bytes += view.payload(i).length;
          if (this.isFull) return ending.abort();
        }
      }
    }
  }
}

function viewOf(batch: BatchBuilder): BatchView {
  return new BatchView(
    batch.serialize({ sourceId: "peek", partition: 0, sequenceNumber: 1n }),
  );
}
