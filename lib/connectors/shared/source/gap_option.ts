/** The option `on_gap`. The host reads it, so no driver declares it. */
import type { OnGap } from "../contract/contract.ts";
import type { Connector, Spec } from "../contract/definition.ts";
import {
  choice,
  type Field,
  type Group,
  optional,
} from "../contract/option.ts";

export function gapField(byDefault: OnGap): Field<OnGap | undefined> {
  return optional(
    choice("stop", "continue"),
    "What happens if the server no longer has unread data. With `stop`, the source waits for `conveyor gaps accept`. [Some gaps](../connectors.md#gaps), such as those of a mirror, stop it by default.",
    { unset: `\`${byDefault}\`` },
  );
}

/** Adds the option to a source with `onGap`. A buffer has one set of options for both roles. */
export function withGapOption<C extends Connector>(connector: C): C {
  const { source, sink } = connector;
  if (source?.onGap === undefined) return connector;
  const options = withField(source.options, gapField(source.onGap));
  return {
    ...connector,
    source: { ...source, options },
    ...sink?.options === source.options && { sink: { ...sink, options } },
  };
}

/** The value of `on_gap` in the options of a stored pipeline, which are JSON. */
export function chosenOnGap(options: string | undefined): OnGap | undefined {
  return JSON.parse(options || "{}")?.on_gap ?? undefined;
}

function withField(
  { type, read }: Spec["options"],
  field: Field,
): Group<unknown> {
  return {
    type: { ...type, fields: { ...type.fields, on_gap: field } },
    read: (value, path, faults) => {
      if (!Object.hasOwn(value ?? {}, "on_gap")) {
        return read(value, path, faults);
      }
      const { on_gap, ...others } = value as { readonly on_gap: unknown };
      field.read(on_gap ?? undefined, `${path}.on_gap`, faults);
      return read(others, path, faults);
    },
  };
}
