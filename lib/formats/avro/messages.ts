/** Avro for messages. A message is one value, without its schema. */
import type { MessageFormat } from "../message_codec.ts";
import { Misfit } from "../misfit.ts";
import { exactJson } from "../typed_values.ts";
import { avroReader } from "./decoder.ts";
import { writeAvro } from "./encoder.ts";
import { avroType } from "./schema.ts";

export const format: MessageFormat = {
  decoder(schema, _options, wanted) {
    const type = avroType(schema);
    const read = avroReader(type, wanted && avroType(wanted));
    const names = (type.kind === "union" ? type.branches : [type])
      .map((each) => each.kind === "record" ? each.name : "");
    return (input, out) => {
      const start = input.at;
      const branch = type.kind === "union" ? input.count() : 0;
      input.at = start;
      input.limit(out);
      read(input, out, 0);
      input.requireRoom(out, 0);
      if (input.at === input.end) return names[branch]!;
      throw new Misfit(`has ${input.end - input.at} bytes after its end`);
    };
  },
  encoder(schema) {
    const type = avroType(schema);
    return (json, out) => writeAvro(type, exactJson(json), out, json.length);
  },
};
