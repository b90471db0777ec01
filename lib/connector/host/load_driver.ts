/** Imports the driver that a stage's options ask for. */
import { isMirror } from "../../mirror/options.ts";
import { specOf } from "../builtin/connectors.ts";
import type { NamedConnector } from "../connector_options.ts";
import type { Driver, StageName } from "../contract.ts";
import { hasSchema } from "../schemas/options.ts";

const schemas = new URL("../schemas/driver.ts", import.meta.url);

export async function loadDriver(
  connector: NamedConnector & StageName,
  options: unknown,
): Promise<Driver<unknown, unknown>> {
  const spec = specOf(connector)!;
  if (isMirror(options)) return (await spec.loadMirror!()).driver;
  const { driver } = await spec.load();
  // A sink of files has `value_schema` too, but its driver reads that option itself.
  if (!("registry" in spec.options.type.fields && hasSchema(options))) {
    return driver;
  }
  const { withDecoding, withEncoding } = await import(schemas.href);
  const withSchemas = connector.role === "sink" ? withEncoding : withDecoding;
  return withSchemas(driver, spec.facts(options, connector));
}
