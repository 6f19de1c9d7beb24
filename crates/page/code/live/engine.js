// Carries the questions of the live page to its engine, and scenarios into and out of the address.

import { load } from '../film.js';
import { lab } from '../lab.js';
import { bytesOf, streamOf } from '../unpack.js';
import { Commands } from './commands.js';

/** A link may unpack to this many bytes, which is more than the engine takes. */
const LONGEST_SCENARIO = 300_000;

/** @type {Worker | null} */
let worker = null;

/**
 * Asks the engine in the browser. One that has failed is replaced at the next question.
 * @param {string} question
 * @returns {Promise<string>}
 */
function askWorker(question) {
  const engine = (worker ??= new Worker('engine.js'));
  return new Promise((resolve, reject) => {
    engine.onmessage = (event) => resolve(event.data);
    engine.onerror = (event) => {
      event.preventDefault();
      engine.terminate();
      worker = null;
      reject(new Error(`the engine has stopped: ${event.message ?? 'engine.js could not be loaded'}`));
    };
    engine.postMessage(question);
  });
}

/** @param {string} question */
async function askServer(question) {
  const response = await fetch('run', { method: 'POST', body: question }).catch(() => null);
  const command = lab ? 'squall lab PATH --play' : 'squall play';
  if (!response) throw new Error(`the server is gone\nhelp: copy the address, and run: ${command} "ADDRESS"`);
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

/**
 * Asks the engine, and throws what it refuses. The next question has to wait for the answer.
 * @param {Question} question
 * @returns {Promise<Version>}
 */
export async function ask(question) {
  const carry = document.getElementById('engine')?.dataset.host === 'server' ? askServer : askWorker;
  const answer = JSON.parse(await carry(JSON.stringify(question)));
  if (answer.error) throw new Error(answer.error);

  const film = await load(answer.sheet);
  return { answer, film: { ...film, commands: new Commands(film.run) } };
}

/**
 * When an action takes effect: at the next whole microsecond, by which all that is on show has happened.
 * @param {number} time the moment on show
 */
export function justAfter(time) {
  return (Math.floor(time / 1e3) + 1) * 1e3;
}

/**
 * A scenario in letters that an address takes as they are.
 * @param {string} scenario
 */
export async function toLink(scenario) {
  const packed = await new Response(
    streamOf(new TextEncoder().encode(scenario)).pipeThrough(new CompressionStream('deflate')),
  ).arrayBuffer();
  const letters = btoa(Array.from(new Uint8Array(packed), (byte) => String.fromCharCode(byte)).join(''));
  return letters.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/**
 * The scenario in a link.
 * @param {string} letters
 */
export async function fromLink(letters) {
  let scenario = '';
  try {
    const packed = streamOf(bytesOf(letters.replaceAll('-', '+').replaceAll('_', '/')));
    const reader = packed
      .pipeThrough(new DecompressionStream('deflate'))
      .pipeThrough(new TextDecoderStream())
      .getReader();

    let part = await reader.read();
    while (!part.done && scenario.length <= LONGEST_SCENARIO) {
      scenario += part.value;
      part = await reader.read();
    }
  } catch (cause) {
    throw new Error('the scenario in this link is damaged\nhelp: copy the whole address', { cause });
  }
  if (scenario.length > LONGEST_SCENARIO) throw new Error('the scenario in this link is too long');
  return scenario;
}
