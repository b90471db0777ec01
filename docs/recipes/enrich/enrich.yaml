id: enrich
stages:
  - { id: in, connector: { file: { path: orders.jsonl } } }
  - id: customer
    function:
      hosts: [api.example.com]
      concurrency: 8
      rate: 50
      code: |
        export default async (record) => {
          const id = encodeURIComponent(record.json.customer_id);
          const answer = await fetch(`https://api.example.com/customers/${id}`);
          if (answer.status === 404) return record;
          if (!answer.ok) {
            const error = new Error(`the API answered ${answer.status}`);
            throw Object.assign(error, { permanent: answer.status === 400 });
          }
          const { name } = await answer.json();
          return { ...record, json: { ...record.json, name } };
        };
  - { id: out, connector: { file: { path: enriched.jsonl } } }
edges: [in -> customer -> out]
