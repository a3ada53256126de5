import { DataType } from "@zilliz/milvus2-sdk-node";
import { FLAT, type Row } from "./engine";
import { Random } from "./random";

/** A field's schema, and a random value in the form in which the SDK returns it. */
type Column = [schema: Row, value: () => unknown];

/** Without 2^63-1, which Milvus 2.3 can't return: services/backup-cases has it. */
const EDGE_NUMBERS = [
  "-9223372036854775808",
  "-9223372036854775807",
  "9223372036854775806",
  "9007199254740993",
  "0",
  "-1",
];
const EDGE_TEXTS = [
  "\ufeff",
  "\ufeffa",
  "a",
  'a"b',
  "a'b",
  "a\\b",
  "\\",
  "\n",
  "\r",
  "\t\u0001",
  "é",
  "日本",
  "😀",
  "\uffee",
  "{%}",
  "\\u0041",
  " ",
];

/** A random schema, and random rows for it. Each row has a serial number `n`. */
export class RandomCollection extends Random {
  readonly hasTextKeys = this.chance(0.5);
  readonly isDynamic = this.chance(0.4);
  readonly hasPartitionKey = this.chance(0.2);
  readonly partitions = ["_default", "p1", "p2"].slice(0, this.hasPartitionKey ? 1 : 1 + this.below(3));
  readonly fields: Row[];
  readonly options: Row;
  serial = 0;
  private readonly columns: Record<string, Column>;

  constructor(
    seed: number,
    readonly isLite: boolean,
  ) {
    super(seed);
    const isBinary = !isLite && this.chance(0.2);
    const dim = 8 * (1 + this.below(3));
    const scalars = this.scalars().filter(() => this.chance(0.35));
    this.columns = {
      n: [{ data_type: DataType.Int32 }, () => this.serial++],
      v: isBinary
        ? [{ data_type: DataType.BinaryVector, dim }, () => this.list(dim / 8, () => this.below(256))]
        : [
            { data_type: DataType.FloatVector, dim },
            () => this.list(dim, () => Math.fround(this.next() - 0.5)),
          ],
      ...Object.fromEntries(
        scalars.map((column, i) => [`f${i}`, isLite ? this.perhapsNullable(column) : column]),
      ),
    };
    const keyType = this.hasTextKeys
      ? { data_type: DataType.VarChar, max_length: 64 }
      : { data_type: DataType.Int64 };
    this.fields = [
      ...Object.entries(this.columns).map(([name, [schema]]) => ({ name, ...schema })),
      { name: "pk", is_primary_key: true, ...keyType },
      { name: "tenant", data_type: DataType.Int64, is_partition_key: this.hasPartitionKey },
      { name: "body", data_type: DataType.VarChar, max_length: 65_535 },
    ];
    this.options = {
      index: isBinary ? { ...FLAT, index_type: "BIN_FLAT", metric_type: "HAMMING" } : FLAT,
      shards_num: 1 + this.below(3),
      enable_dynamic_field: this.isDynamic,
      ...(this.hasPartitionKey ? { num_partitions: 3 } : {}),
    };
  }

  below(count: number): number {
    return Math.floor(this.next() * count);
  }

  list<T>(length: number, item: () => T): T[] {
    return Array.from({ length }, item);
  }

  key(): string {
    return this.hasTextKeys ? this.text() : this.int64();
  }

  row(pk: string, bodyBytes: number): Row {
    return {
      ...Object.fromEntries(Object.entries(this.columns).map(([name, [, value]]) => [name, value()])),
      pk,
      tenant: String(pk.length),
      body: "".padEnd(bodyBytes, `${this.serial} `),
      ...(this.isDynamic && this.chance(0.5) ? { extra: { text: this.text() } } : {}),
    };
  }

  private text(): string {
    return this.pick(EDGE_TEXTS) + (this.chance(0.1) ? "" : this.below(1_000));
  }

  private int64(): string {
    return this.chance(0.05) ? this.pick(EDGE_NUMBERS) : String(this.below(4_000) - 2_000);
  }

  private scalars(): Column[] {
    const elements: Column[] = [
      [{ data_type: DataType.Bool }, () => this.chance(0.5)],
      [{ data_type: DataType.Int8 }, () => this.below(2 ** 8) - 2 ** 7],
      [{ data_type: DataType.Int16 }, () => this.below(2 ** 16) - 2 ** 15],
      [{ data_type: DataType.Int32 }, () => this.below(2 ** 32) - 2 ** 31],
      [{ data_type: DataType.Int64 }, () => this.int64()],
      [{ data_type: DataType.Float }, () => Math.fround(this.next() * 1e9)],
      [{ data_type: DataType.Double }, () => this.next() / 1e9],
      [{ data_type: DataType.VarChar, max_length: 64 }, () => this.text()],
    ];
    const arrays = elements.map(([schema, value]): Column => [
      { ...schema, data_type: DataType.Array, element_type: schema.data_type, max_capacity: 4 },
      () => this.list(this.below(5), value),
    ]);
    return [
      ...elements,
      ...arrays,
      [{ data_type: DataType.JSON }, () => ({ a: [this.below(9), null], t: this.text() })],
    ];
  }

  private perhapsNullable([schema, value]: Column): Column {
    return this.chance(0.5)
      ? [schema, value]
      : [{ ...schema, nullable: true }, () => (this.chance(0.3) ? null : value())];
  }
}
