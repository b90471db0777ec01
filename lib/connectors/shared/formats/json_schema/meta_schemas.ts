/** The schemas of the drafts themselves, which a schema can refer to by their URLs. */
import { Ajv } from "ajv";
import { Ajv2019 } from "ajv/dist/2019.js";
import { Ajv2020 } from "ajv/dist/2020.js";
import type { Members } from "../typed_values.ts";
import type { Source } from "./documents.ts";

const draft7 = "http://json-schema.org/draft-07/schema";
const sources = new Map<string, Source>();

export function metaSchema(url: string): Source | undefined {
  const path = /^https?:\/\/json-schema\.org\/(.+)$/.exec(url)?.[1];
  if (path === undefined) return undefined;
  const known = sources.get(path);
  if (known) return known;
  const schema = schemaAt(path);
  if (!schema) return undefined;
  const source: Source = {
    text: JSON.stringify(schema),
    referred: (name) => metaSchema(new URL(name, url).href),
  };
  sources.set(path, source);
  return source;
}

/** Ajv has no schema of the drafts 4 and 6, so that of draft 7 serves them. */
function schemaAt(path: string): Members | undefined {
  if (/^(draft-0[67]\/)?schema$/.test(path)) return ofAjv(Ajv, draft7);
  if (path === "draft-04/schema") return asDraft4(ofAjv(Ajv, draft7)!);
  const Class = path.includes("2019-09") ? Ajv2019 : Ajv2020;
  return ofAjv(Class, `https://json-schema.org/${path}`);
}

function ofAjv(
  Class: typeof Ajv | typeof Ajv2019 | typeof Ajv2020,
  url: string,
): Members | undefined {
  const ajv = new Class({ validateSchema: false });
  return ajv.schemas[url]?.schema as Members | undefined;
}

function asDraft4(schema: Members): Members {
  const definitions = schema.definitions as Members;
  return {
    ...schema,
    $id: "http://json-schema.org/draft-04/schema",
    definitions: {
      ...definitions,
      positiveInteger: definitions.nonNegativeInteger,
      positiveIntegerDefault0: definitions.nonNegativeIntegerDefault0,
    },
    properties: {
      ...schema.properties as Members,
      id: { type: "string" },
      exclusiveMinimum: { type: "boolean" },
      exclusiveMaximum: { type: "boolean" },
    },
  };
}
