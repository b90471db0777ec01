/** Applies the option `types` to the records of requests. Each request is its own sample. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import {
  type GivenTypes,
  requireTypes,
} from "../shared/formats/cells/given_types.ts";
import { RowTyping } from "../shared/formats/cells/row_typing.ts";
import { Misfit } from "../shared/formats/misfit.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import { ReadingLog } from "../shared/files/reading_log.ts";
import { warnOfMissingColumns } from "../shared/files/types_option.ts";
import { RefusedRequest } from "../shared/http/refused_request.ts";

type Records = readonly MessageInit<Record>[];

export class RequestTyping {
  readonly #types: GivenTypes;
  readonly #stage: StageContext;
  readonly #keepsJson: boolean;
  #hasWarned = false;
  /** It stays true, because a request can arrive between the edit and the new reader. */
  #awaitsEdit = false;

  constructor(types: GivenTypes, stage: StageContext) {
    this.#types = types;
    this.#stage = stage;
    this.#keepsJson = new RowTyping(types).isAllAuto;
  }

  /** Announces the types. Refuses the whole request if a value does not fit. */
  async typed(records: Records, path: string): Promise<Records> {
    if (records.some(({ cells }) => cells)) await this.#requireTypes();
    else if (this.#keepsJson) return records;
    const log = ReadingLog.of(this.#stage.log, this.#types);
    const typing = new RowTyping(
      this.#types,
      { add: (it) => log.followed(it, { path }) },
    );
    for (const { payload, cells } of records) {
      if (cells) typing.sample?.(payload!);
    }
    const typed = records.map(({ payload, cells, ...rest }, at) => {
      try {
        return { ...rest, ...typing.typed({ payload: payload!, cells }) };
      } catch (error) {
        if (!(error instanceof Misfit)) throw error;
        const fault = `record ${at + 1} ${error.message}`;
        throw new RefusedRequest(400, `Cannot read the body: ${fault}`);
      }
    });
    if (!typing.hasRows) return typed;
    if (!this.#hasWarned && typing.missing.length > 0) {
      this.#hasWarned = true;
      warnOfMissingColumns(typing, this.#stage.log, { path });
    }
    await this.#stage.types?.announce(typing.typeOver());
    return typed;
  }

  async #requireTypes(): Promise<void> {
    try {
      requireTypes(this.#types);
    } catch (error) {
      const text = `Cannot read the body: ${messageOf(error)}`;
      this.#awaitsEdit ||= await this.#stage.awaitsTypes?.() ?? false;
      if (this.#awaitsEdit) throw new ConveyorError(Code.Unavailable, text);
      throw new RefusedRequest(415, text);
    }
  }
}
