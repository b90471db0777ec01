id: orders
stages:
  - { id: shop, source: shop }
  - id: customers
    lookup_service: customers
    lookup: { key_fields: [customer] }
    on_error: dead_letter
  - id: euros
    on_error: dead_letter
    function:
      hosts: [rates.example.com]
      code: |
        export default async (record) => {
          const { total, currency } = record.json;
          if (total < 0) throw new Error("negative total");
          const answer = await fetch(`https://rates.example.com/${currency}`);
          const { rate } = await answer.json();
          return { json: { euros: total * rate, city: record.metadata.city } };
        };
  - { id: archive, sink: archive, on_error: block }
edges: [shop -> customers -> euros -> archive]
