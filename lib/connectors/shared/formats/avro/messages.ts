/** Avro for messages. A message is one value, without its schema. */
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { ByteReader } from "../byte_reader.ts";
import type { CodecOptions, Encode, MessageFormat } from "../message_codec.ts";
import { Misfit } from "../misfit.ts";
import { exactJson } from "../typed_values.ts";
import { branchesText } from "./branches.ts";
import { avroColumns, avroDataType } from "./data_type.ts";
import { avroReader, type Read } from "./decoder.ts";
import { writeAvro } from "./encoder.ts";
import { type AvroType, avroType, type BytesType } from "./schema.ts";

export const format: MessageFormat = {
  decoder(schema, options, wanted) {
    const type = avroType(schema);
    const read: Read = isBare(type, options)
      ? (input, out) =>
        avroReader({ ...type, size: input.end - input.at })(input, out, 0)
      : avroReader(type, wanted && avroType(wanted));
    const names = (type.kind === "union" ? type.branches : [type])
      .map((each) => each.kind === "record" ? each.name : "");
    return (input, out, note) => {
      const start = input.at;
      const branch = type.kind === "union" ? input.count() : 0;
      input.at = start;
      input.limit(out);
      const first = out.length;
      read(input, out, 0);
      if (input.branches?.length) {
        note?.(branchesText(out.bytes, first, out.length, input.branches));
      }
      input.requireRoom(out, 0);
      if (input.at === input.end) return names[branch]!;
      throw new Misfit(`has ${input.end - input.at} bytes after its end`);
    };
  },
  columns: (schema) => avroColumns(avroType(schema)),
  dataType: (schema) => avroDataType(avroType(schema)),
  encoder(schema, options) {
    const type = avroType(schema);
    const { mapping } = schema;
    const encode: Encode = (json, out, _cells, names) =>
      writeAvro(type, exactJson(json), out, { json, names, mapping });
    if (!isBare(type, options)) return encode;
    return (json, out) => {
      const whole = new ByteWriter();
      encode(json, whole);
      const input = new ByteReader(whole.written);
      out.raw(input.take(input.count()));
    };
  },
};

/** If the whole schema is "bytes", Confluent's clients write no length. */
function isBare(type: AvroType, { isFramed }: CodecOptions): type is BytesType {
  return isFramed && type.kind === "bytes" && !type.name;
}
