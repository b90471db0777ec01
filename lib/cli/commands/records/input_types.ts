/** Finds the types for the cells that `push` and `run` read. */
import { notAccepted } from "../../../base/errors.ts";
import type { Flags } from "../../arguments/flags.ts";
import { typesOption } from "../../../connectors/shared/files/types_option.ts";
import type { GivenTypes } from "../../../connectors/shared/formats/cells/given_types.ts";
import type { CellUse } from "../../../pipelines/plan/cell_paths.ts";
import { Faults } from "../../../core/topology/faults.ts";
import { typesOf } from "../copy/given_options.ts";
import { withOtherColumns } from "../copy/source_options.ts";

const impliedTypes = { text: undefined, auto: "auto", open: {} };

/** The flag comes first, then the option of the source, and then what the stages behind the source need. */
export function inputTypes(
  flags: Flags,
  ofSource: GivenTypes | undefined,
  use: CellUse,
): GivenTypes | undefined {
  const flag = withOtherColumns(typesOf(flags));
  if (flag === undefined && ofSource) return ofSource;
  const given = flag ?? impliedTypes[use];
  if (given === undefined) return undefined;
  const faults = new Faults();
  const types = typesOption.read(given, "types", faults);
  const [fault] = faults.list();
  if (!fault) return types;
  throw notAccepted("--types", `${fault.field} ${fault.description}`);
}
