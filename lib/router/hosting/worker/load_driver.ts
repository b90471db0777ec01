/** Imports the definition of one connector, and the driver that a stage's options ask for. */
import { lateImport } from "../../../base/late_import.ts";
import { isMirror } from "../../../connectors/shared/mirror/options.ts";
import type {
  Driver,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import type { NamedConnector } from "../../../connectors/shared/contract/defined_options.ts";
import type {
  Connector,
  Spec,
} from "../../../connectors/shared/contract/definition.ts";
import { hasSchema } from "../../../connectors/shared/schemas/options.ts";
import { withGapOption } from "../../../connectors/shared/source/gap_option.ts";

const schemas = new URL(
  "../../../connectors/shared/schemas/driver.ts",
  import.meta.url,
);

/** `folder` is the main name of a connector. The other definitions would add 60 modules to each Worker. */
export async function loadDefinition(folder: string): Promise<Connector> {
  const exports = await lateImport<Record<string, Connector>>(
    `../../../connectors/${folder}/definition`,
    import.meta.url,
  );
  return withGapOption(
    Object.values(exports).find(({ name }) => name === folder)!,
  );
}

export async function loadDriver(
  spec: Spec,
  connector: NamedConnector & StageName,
  options: unknown,
): Promise<Driver<unknown, unknown>> {
  if (isMirror(options)) return (await spec.loadMirror!()).driver;
  if (Object(options).aggregate) return (await spec.loadAggregate!()).driver;
  const { driver } = await spec.load();
  // A sink of files has `value_schema` too, but its driver reads that option itself.
  if (!("registry" in spec.options.type.fields && hasSchema(options))) {
    return driver;
  }
  const { withDecoding, withEncoding } = await import(schemas.href);
  const withSchemas = connector.role === "sink" ? withEncoding : withDecoding;
  return withSchemas(driver, spec.facts(options, connector));
}
