// Decoders, encoders and units, which need neither a browser nor a broker.
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { runnerImport } from "vite";

const load = async (file) =>
  (await runnerImport(fileURLToPath(new URL(`../src/${file}.ts`, import.meta.url)))).module;
const { commonFormat, copyOf, formatFor, guessFormat, previewOf, remarkOn, shownAs } =
  await load("records/decode");
const { encoded, encodingFor, headerLine, headersOf, typedAs } = await load("records/encode");
const { newestOf } = await load("records/newest");
const { differenceOf } = await load("schemas/difference");
const { amountOf, exactly, SIZE, TIME } = await load("ui/units");

const { ruleName, ruleQuery, selectionOf, withFilter } = await load("search/query");
const { bucketsOf, isAdditive } = await load("search/buckets");

const hex = (digits) => new Uint8Array(Buffer.from(digits.replaceAll(" ", ""), "hex"));
const utf8 = (text) => new Uint8Array(Buffer.from(text));
const base64 = (bytes) => Buffer.from(bytes).toString("base64");

/** The same bytes in each run. */
function* randomBytes(count) {
  let seed = 1;
  const next = (below) => (seed = (seed * 48271) % 2147483647) % below;
  for (let i = 0; i < count; i++)
    yield Uint8Array.from({ length: next(14) }, () => next(i % 2 ? 256 : 24));
}

export const tests = {
  "schemas: a difference has both texts, and marks few lines"() {
    assert.deepEqual(differenceOf("a\nb\nc\nd", "b\nx\nd\ne"), [
      "- a",
      "  b",
      "- c",
      "+ x",
      "  d",
      "+ e",
    ]);
    const texts = [...randomBytes(300)].map((bytes) => bytes.map((byte) => byte % 3).join("\n"));
    texts.push("x\n".repeat(1e5) + "x", "y\n".repeat(1e5) + "y");
    for (let i = 1; i < texts.length; i++) {
      const lines = differenceOf(texts[i - 1], texts[i]);
      const without = (mark) =>
        lines
          .filter((line) => line[0] !== mark)
          .map((line) => line.slice(2))
          .join("\n");
      assert.deepEqual([without("+"), without("-")], [texts[i - 1], texts[i]]);
    }
  },

  "the keys of a topic get one format"() {
    for (const [format, ...keys] of [
      ["integer", "0000002a", "41424344", "08011001", "3f800000"],
      ["integer", "0000018d00000001", "4045000000000000"],
      ["float", "0000000000000000", "4045000000000000"],
      ["protobuf", "0801", "08011001"],
      ["hex", "ff0102", "089601", "616263"],
      [undefined, "61626364", "31323334"],
      [undefined, "6162636465", "0000002a"],
    ])
      assert.equal(commonFormat(keys.map(hex)), format, `${keys}`);
  },

  async "the newest records are found behind gaps, and older ones follow without a hole"() {
    const run = (from, n, step = 1) => Array.from({ length: n }, (_, i) => from + i * step);
    const logs = [[0], run(0, 50000), run(7, 250, 997), [...run(0, 900), ...run(999950, 50)], []];
    const each = (value) => Object.fromEntries(logs.map((_, p) => [p, value]));
    let reads = 0;
    const read = async (offsets) => {
      const page = { records: [], next: {} };
      for (const [p, at] of Object.entries(offsets)) {
        const found = logs[p].filter((offset) => offset >= at).slice(0, 100);
        page.records.push(...found.map((offset) => ({ partition: +p, offset, headers: [] })));
        page.next[p] = found.length < 100 ? 1e6 : found[99] + 1;
      }
      reads++;
      return page;
    };
    let ends = each(1e6);
    for (const skipped of [0, 100, 200]) {
      const { records, edges } = await newestOf(read, each(0), ends, 100);
      const wanted = logs.flatMap((log) => log.slice(-skipped - 100, -skipped || undefined));
      assert.deepEqual(
        records.map(({ offset }) => offset),
        wanted,
      );
      ends = edges;
    }
    assert.ok(reads < 100, `${reads} reads`);
  },

  async "each partition's newest record is shown however large they are, and older ones follow"() {
    const values = new Map([1, 400e3, 5e6].map((size) => [size, "x".repeat(size)]));
    const of = (n, size) => Array(n).fill(size);
    const marked = of(60, 0).flatMap(() => [400e3, 0]); // 0: a transaction's marker
    const topics = [
      [of(100, 400e3)],
      [[...of(100, 400e3), 1], marked, of(300, 1), of(9, 5e6), []],
      of(100, of(3, 400e3)),
    ];
    for (const logs of topics) {
      // As a broker: one partition after the other, until the page is full.
      const read = async (offsets, limit) => {
        const page = { records: [], next: {} };
        let bytes = 0;
        for (const [p, from] of Object.entries(offsets)) {
          let offset = +from;
          for (let n = 0; offset < logs[p].length && n < limit && bytes < 8e6; offset++) {
            const value = values.get(logs[p][offset]);
            if (!value) continue;
            page.records.push({ partition: +p, offset, value, headers: [] });
            bytes += value.length;
            n++;
          }
          page.next[p] = offset;
        }
        return page;
      };
      const starts = Object.fromEntries(logs.map((_, p) => [p, 0]));
      let ends = Object.fromEntries(logs.map((log, p) => [p, log.length]));
      const left = logs.map((log) => [...log.keys()].filter((offset) => log[offset]));
      while (left.some((offsets) => offsets.length)) {
        const { records, edges, isCut } = await newestOf(read, starts, ends, 100);
        assert.ok(!isCut && records.reduce((sum, r) => sum + r.value.length, 0) <= 40e6);
        left.forEach((offsets, p) => {
          const shown = records.filter((r) => r.partition === p).map((r) => r.offset);
          assert.deepEqual(shown, offsets.splice(-Math.max(1, shown.length)));
        });
        ends = edges;
      }
    }
  },

  "the format of bytes is guessed"() {
    for (const [bytes, format, line] of [
      [utf8("1234"), "text", "1234"],
      [utf8("\x1b[31mred"), "text", "\x1b[31mred"],
      [utf8('{"a": 1}'), "json", '{"a": 1}'],
      [hex("0000002a"), "integer", "42"],
      [hex("ffffffff fffffffe"), "integer", "-2"],
      [hex("00200000 00000001"), "integer", "9007199254740993"],
      [hex("400921fb 54442d18"), "float", "3.141592653589793"],
      [hex("3dcccccd"), "float", "0.1"],
      [hex("4d fc 6c 6c 65 72"), "latin1", "Müller"],
      [hex("08 96 01"), "protobuf", "{1: 150}"],
      [hex("0a 0b 68656c6c6f20776f726c64"), "protobuf", '{1: "hello world"}'],
      [hex("00 00000007 00 089601"), "registry", "schema 7: {1: 150}"],
      [hex("00 00000007 04 02 00 089601"), "registry", "schema 7: {1: 150}"],
      [hex("00 00000107 7b7d"), "registry", "schema 263: {}"],
      [hex("00 00000007 06 666f6f"), "registry", "schema 7: 06 66 6f 6f"],
      [hex("00 ff 41"), "hex", "00 ff 41"],
    ])
      assert.deepEqual([guessFormat(bytes), previewOf(base64(bytes))], [format, line]);
    assert.match(remarkOn("integer", hex("00 00000007 046162")), /schema id 7/);
    assert.equal(formatFor(hex("089601"), "float"), "protobuf");
    assert.equal(formatFor(hex("089601"), "constructor"), "protobuf");
  },

  "Protobuf is shown by its field numbers"() {
    const message = hex(
      "08 feffffffffffffffff01 12 02 c3a9 1a 05 0a03616263 25 0000c03f 29 000000000000f83f" +
        "32 02 ff00 3a 00",
    );
    assert.deepEqual(shownAs("protobuf", message, Infinity).split("\n"), [
      "1: -2",
      '2: "é"',
      "3 {",
      '  1: "abc"',
      "}",
      "4: 1069547520 (float 1.5)",
      "5: 4609434218613702656 (double 1.5)",
      "6: <ff 00>",
      '7: ""',
    ]);
    for (const broken of ["08", "0a 05 61", "00 01", "0b", "08 ffffffffffffffffffff01", "0d 0000"])
      assert.notEqual(formatFor(hex(broken), "protobuf"), "protobuf", broken);
  },

  "of a megabyte, only what is asked for is made"() {
    const values = {
      hex: new Uint8Array(1e6),
      protobuf: hex("0801".repeat(5e5)),
      json: utf8(`[${"1,".repeat(5e5)}1]`),
    };
    for (const [format, bytes] of Object.entries(values)) {
      const { length } = shownAs(format, bytes, 1000);
      assert.ok(length >= 1000 && length < 2000, `${format}: ${length}`);
      assert.ok(previewOf(base64(bytes)).length <= 300);
    }
  },

  "what is copied or edited gives the same bytes again"() {
    const odd = ["\ufeffmarked", "a\r\nb", " x ", "a\0b"].map(utf8);
    for (const bytes of [...odd, ...randomBytes(4000)]) {
      const encoding = encodingFor(bytes);
      assert.deepEqual(encoded(typedAs(bytes, encoding).replace(/\r/g, ""), encoding), bytes);
      const format = guessFormat(bytes);
      shownAs(format, bytes, 100);
      const { as, text } = copyOf(format, bytes);
      if (format !== "integer" && format !== "float")
        assert.deepEqual(encoded(text(), as || (format === "latin1" ? format : "text")), bytes);
      const header = { name: "h", value: base64(bytes) };
      assert.deepEqual(headersOf(headerLine(header)), [header]);
    }
    const headers = [{ name: "a=b\nc:hex", value: "eA==" }, { name: "" }, { name: "" }];
    assert.deepEqual(headersOf(headers.map(headerLine).join("\n"), headers), headers);
    assert.equal(encodingFor(new Uint8Array(1e6).fill(65)), undefined);
  },

  "what cannot be encoded is refused"() {
    assert.deepEqual(encoded("-2", "int32"), hex("fffffffe"));
    assert.throws(() => encoded("2147483648", "int32"), /4 bytes/);
    assert.throws(() => encoded("", "int64"), /8 bytes/);
    assert.throws(() => encoded("5 €", "latin1"), /no "€"/);
    assert.throws(() => encoded("abc", "hex"), /two of the digits/);
    assert.throws(() => encoded("%", "base64"), /not base64/);
    assert.throws(() => headersOf("=x"), /NAME=VALUE/);
  },

  "a query is taken apart for counts, filters and rules"() {
    const extract = 'extract "a|<ms> ms"';
    const query = `n:[1, 5) | ${extract} | filter ms:>9 | count by ms | filter count:>1`;
    assert.equal(selectionOf(query), `n:[1, 5) | ${extract} | filter ms:>9`);
    assert.equal(
      withFilter(`* | ${extract} | count`, "ms", "5"),
      `* | ${extract} | filter ms:="5" | count`,
    );
    assert.equal(withFilter(`a OR b | ${extract}`, "n", "5"), `(a OR b) n:="5" | ${extract}`);
    for (const [typed, rule] of [
      ["", "_time:5m"],
      ["id:in(a _time:1h | fields id) | limit 5", "id:in(a _time:1h | fields id) _time:5m"],
      ['"_time:1h"', '"_time:1h" _time:5m'],
      ["a _time:1h | sort by n | limit 5", "a _time:1h"],
      ["a _time:2026-01-31 10:15+01:00", "a _time:5m"],
      ["* | count by (_time:1m, service)", "_time:5m | count by (service)"],
      ["* | stats by (_time:1m) avg(took)", "_time:5m | stats avg(took)"],
      ["* | count by service, _time:1d offset 2h", "_time:5m | count by service"],
    ])
      assert.equal(ruleQuery(typed), rule);
    assert.equal(ruleName('level:error "card declined" now _time:5m | count'), "level error card");
  },

  "a chart has the empty buckets beside those with groups"() {
    const groups = [50, 60].map((ms) => ({ time: new Date(ms).toISOString() }));
    assert.deepEqual(bucketsOf(groups, 10, { from: 15, to: 100 }), [10, 40, 50, 60, 70, 90]);
    const query = "* | stats sum(n) as all, avg(n) as count_like, max(n), count()";
    const stats = ["all", "count_like", "max(n)", "count"];
    assert.deepEqual(
      stats.map((stat) => isAdditive(stat, query)),
      [true, false, false, true],
    );
  },

  "times and sizes are typed with a unit, and shown without loss"() {
    assert.deepEqual([amountOf(" 1.5 h", TIME), amountOf("Forever", TIME)], ["1.5 h", "-1"]);
    assert.throws(() => amountOf("7", TIME), /7 d/);
    assert.equal(exactly("9223372036854775807", SIZE), "9223372036854775807 B");
    assert.deepEqual([exactly("5400000", TIME), exactly("1073741824", SIZE)], ["90 min", "1 GiB"]);
  },
};
