// Unpacks the records of a run, as `packed.rs` and `recorder.rs` have packed them.

/** A stream of numbers, seven bits a byte. */
class Numbers {
  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  get isOver() {
    return this.at >= this.bytes.length;
  }

  next() {
    let number = 0;
    let factor = 1;
    for (;;) {
      const byte = /** @type {number} */ (this.bytes[this.at++]);
      number += (byte & 127) * factor;
      if (byte < 128) return number;
      factor *= 128;
    }
  }

  /** A number that may be below zero. */
  difference() {
    const number = this.next();
    return number % 2 === 0 ? number / 2 : -(number + 1) / 2;
  }
}

/** The first stream of the fields of messages and their number; the same for the numbers of each kind of record. */
const FIRST_FIELD = 6;
const FIELDS = 5;
const FIRST_NUMBER = FIRST_FIELD + FIELDS;
const NUMBERS = 4;

/**
 * What a kind of message is for, by its name.
 * @param {string} name
 * @returns {MessageKind}
 */
function messageKind(name) {
  /** @type {[RegExp, Family][]} */
  const families = [
    [/^client/i, 'client'],
    [/vote|promise|prepare/i, 'vote'],
    [/snapshot|acceptsync/i, 'snapshot'],
    [/append|heartbeat|accept|decide|acknowledge/i, 'entries'],
  ];
  const family = families.find(([pattern]) => pattern.test(name));
  return {
    name,
    family: family ? family[1] : 'other',
    isReply: /reply|resp|promise|accepted|acknowledgement/i.test(name),
    isPreVote: /prevote/i.test(name),
    least: Infinity,
  };
}

/**
 * The bytes of a text in Base64.
 * @param {string} text
 */
function bytesOf(text) {
  const letters = atob(text);
  const bytes = new Uint8Array(letters.length);
  for (let at = 0; at < letters.length; at++) bytes[at] = letters.charCodeAt(at);
  return bytes;
}

/**
 * Bytes as a stream. That of a Blob would take a trip through another process.
 * @param {BufferSource} bytes
 * @returns {ReadableStream<BufferSource>}
 */
function streamOf(bytes) {
  return new ReadableStream({
    start(controller) {
      controller.enqueue(bytes);
      controller.close();
    },
  });
}

/**
 * @param {string} text
 * @returns {Promise<Uint8Array[]>}
 */
async function streams(text) {
  const inflated = streamOf(bytesOf(text)).pipeThrough(new DecompressionStream('deflate'));
  const whole = new Uint8Array(await new Response(inflated).arrayBuffer());
  const parts = [];
  const lengths = new Numbers(whole);
  while (!lengths.isOver) {
    const length = lengths.next();
    parts.push(whole.subarray(lengths.at, lengths.at + length));
    lengths.at += length;
  }
  return parts;
}

/**
 * @param {string} text
 * @returns {Promise<Run>}
 */
async function unpack(text) {
  const [head, ...parts] = await streams(text);
  const at = (/** @type {number} */ place) => new Numbers(parts[place] ?? new Uint8Array());
  const [kinds, nodes, times, causes] = [at(0), at(1), at(2), at(3)];
  const count = kinds.bytes.length;
  /** @type {Head} */
  const told = JSON.parse(new TextDecoder().decode(head));
  /** @type {Run} */
  const run = {
    head: told,
    K: /** @type {Record<RecordKind, number>} */ (Object.fromEntries(told.record_kinds.map((name, number) => [name, number]))),
    count,
    kind: new Uint8Array(count),
    node: new Uint32Array(count),
    time: new Float64Array(count),
    cause: new Uint32Array(count),
    a: new Float64Array(count),
    b: new Float64Array(count),
    c: new Float64Array(count),
    d: new Float64Array(count),
    fields: Array.from({ length: FIELDS }, () => new Float64Array(count)),
    upon: new Map(),
    messages: told.message_kinds.map(messageKind),
  };
  const columns = [run.a, run.b, run.c, run.d];
  const numbers = told.record_kinds.flatMap((_, kind) => columns.map((_, place) => at(FIRST_NUMBER + kind * NUMBERS + place)));
  const fields = run.fields.map((_, place) => at(FIRST_FIELD + place));
  /** @type {Map<number, Float64Array>} */
  const last = new Map();
  let time = 0;
  for (let record = 0; record < count; record++) {
    const kind = kinds.next();
    const node = nodes.next();
    time += times.next();
    const back = causes.next();
    run.kind[record] = kind;
    run.node[record] = node;
    run.time[record] = time;
    run.cause[record] = back === 0 ? 0 : record + 1 - back;
    let before = last.get(node);
    if (!before) last.set(node, (before = new Float64Array(numbers.length + FIELDS)));
    for (let place = 0; place < NUMBERS; place++) {
      const stream = kind * NUMBERS + place;
      const number = before[stream] + numbers[stream].difference();
      before[stream] = number;
      columns[place][record] = number;
    }
    for (let place = 0; kind === run.K.sent && place < FIELDS; place++) {
      run.fields[place][record] = before[numbers.length + place] += fields[place].difference();
    }
  }
  const [later, earlier] = [at(4), at(5)];
  let link = 0;
  while (!later.isOver) {
    link += later.next();
    const number = link - earlier.next();
    run.upon.set(link, number);
  }
  weigh(run);
  return run;
}

/**
 * Finds the shortest message of each kind.
 * @param {Run} run
 */
function weigh(run) {
  const sent = run.K.sent;
  for (let record = 0; record < run.count; record++) {
    if (run.kind[record] !== sent) continue;
    const kind = run.messages[run.b[record] >> 1];
    kind.least = Math.min(kind.least, run.d[record]);
  }
}
