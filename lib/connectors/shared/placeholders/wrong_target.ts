/** Tells a name that leads to no target from a target that does not work. */
import {
  Code,
  ConveyorError,
  type ConveyorErrorOptions,
} from "../../../base/errors.ts";

/** No table or file that the sink may write has this name. If a record has named it, the record is at fault. */
export class WrongTarget extends ConveyorError {
  constructor(message: string, options?: ConveyorErrorOptions) {
    super(Code.FailedPrecondition, message, options);
  }
}
