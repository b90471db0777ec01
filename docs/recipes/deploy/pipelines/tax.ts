import type { RecordFunction } from "../conveyor.d.ts";

const tax: RecordFunction = ({ json }) => ({
  json: { gross: json.net * 1.25 },
});

export default tax;
