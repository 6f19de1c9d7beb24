// The panel that says what the reader has clicked, what led to it, and what it led to.

import { button, labelled, make } from './elements.js';
import { sendingOf } from './flights.js';
import { lab, timesOfMessage } from './lab.js';
import { isDetailed } from './state.js';
import { LONGEST_CHAIN, stepsOf } from './why.js';
import { ROLES, brokenText, capital, counted, fieldsOf, moment, nameOf, say, upTo } from './words.js';

/** The facts that a node has only in its memory, and so loses in a crash. */
const VOLATILE = ['leader it knows', 'log', 'committed', 'applied'];

/** The list of what a record led to ends after this many steps. */
const LISTED_EFFECTS = 16;

export class Details {
  /**
   * @param {Film} film
   * @param {(time: number) => void} jump
   * @param {() => void} close
   */
  constructor(film, jump, close) {
    this.film = film;
    this.jump = jump;
    this.title = make('strong');
    this.body = make('div');
    /** What can be done to it, in the live page. */
    this.actions = make('div', 'actions');
    const head = make('div', 'head', this.title, button('✕', close, '', 'Close'));
    this.element = labelled(
      make('section', 'panel why', head, this.actions, this.body),
      'region',
      'What you have chosen',
    );
    this.element.hidden = true;
  }

  /**
   * @param {string} title
   * @param {string} className
   * @param {...Node} content
   */
  fill(title, className, ...content) {
    Object.assign(this.title, { textContent: title, className });
    this.body.replaceChildren(...content);
  }

  /**
   * Shows a record or a note, with the records that led to it and those that it led to.
   * @param {{record: number} | Note} choice
   * @param {number[]} chain
   * @param {number[]} effects
   * @param {number} horizon
   */
  show(choice, chain, effects, horizon) {
    const { run } = this.film;
    const { record } = choice;
    const broken = run.head.broken.filter((rule) => rule.record === record);

    if ('title' in choice) this.fill(choice.title, '', make('p', '', choice.text));
    else if (broken.length > 0) this.showBroken(broken, record, chain);
    else this.fill(capital(say(run, record)), '');
    this.element.scrollTop = 0;
    if (!record) return;

    const sent = 'title' in choice ? 0 : sendingOf(run, record);
    if (sent)
      this.body.append(definitions(lab ? timesOfMessage(this.film, record, horizon) : fieldsOf(run, sent)));

    this.listCauses(chain, broken.length > 0);
    const later = stepsOf(this.film, effects).slice(0, LISTED_EFFECTS);
    if (later.length > 0) this.list('What it led to', 'effects', later);
  }

  /**
   * Shows the rules that a record breaks, and the earlier mistakes among its causes.
   * @param {Broken[]} broken
   * @param {number} record
   * @param {number[]} chain
   */
  showBroken(broken, record, chain) {
    this.fill(`A rule is broken: ${broken.map((rule) => rule.rule).join(', ')}`, 'bad');
    for (const rule of broken) {
      const { sentence, drawing } = brokenText(rule);
      this.body.append(make('p', '', sentence));
      if (drawing) this.body.append(make('pre', '', drawing));
      this.body.append(make('p', 'faint', `The rule: ${rule.about}.`));
    }

    const mistakes = this.film.story.filter(
      (caption) => caption.kind === 'rule' && caption.record < record && chain.includes(caption.record),
    );
    for (const { title, text } of mistakes)
      this.body.append(make('p', 'hint', make('b', '', `Earlier, ${title}. `), text));
  }

  /**
   * Lists what led to a record, and says so if some causes may be missing or there are none.
   * @param {number[]} chain it ends with the record itself
   * @param {boolean} isProof whether it proves a broken rule, in which case the page has all its records
   */
  listCauses(chain, isProof) {
    const { run } = this.film;
    const steps = stepsOf(this.film, chain);
    const hasCauses = steps.length > 1;
    if (hasCauses) this.list('What led to it', 'causes', steps);

    const isCutShort = chain.length >= LONGEST_CHAIN - 1;
    const hasAllRecords = isProof || chain.every((cause) => isDetailed(run, run.time[cause - 1]));
    if (isCutShort || !hasAllRecords) {
      this.body.append(make('p', 'faint', 'It may have more causes than this page shows.'));
    } else if (!hasCauses) {
      const text = lab
        ? 'Squall has seen no message and no fault that led directly to it.'
        : 'No other event led to it: it comes from the scenario, a client or a timer.';
      this.body.append(make('p', 'faint', text));
    }
  }

  /**
   * @param {string} title
   * @param {string} className
   * @param {Step[]} steps
   */
  list(title, className, steps) {
    const { run, story } = this.film;
    const wrong = new Set(
      story.filter((caption) => caption.kind === 'rule').map((caption) => caption.record),
    );
    const items = steps.map(({ record, text }) => {
      const item = button('', () => this.jump(run.time[record - 1]), 'plain');
      item.append(
        make('time', '', moment(run.time[record - 1], 6)),
        wrong.has(record) ? make('b', 'bad', text) : make('span', '', text),
      );
      return make('li', '', item);
    });
    this.body.append(make('h2', '', title), make('ol', className, ...items));
  }

  /**
   * @param {number} node
   * @param {Server} server
   * @param {number} time
   */
  showServer(node, server, time) {
    const facts = [
      ['role', server.state === 'up' ? ROLES[server.role] : server.why],
      ['term', String(server.term)],
      [lab ? 'vote it gave in that term' : 'vote in that term', server.vote ? nameOf(server.vote) : 'none'],
      ['leader it knows', server.leader ? nameOf(server.leader) : 'none'],
    ];

    const hasLogs = isDetailed(this.film.run, time);
    if (hasLogs && lab) {
      if (lab.shows_log) facts.push(['log', upTo(server.last)]);
      facts.push(['applied', upTo(server.applied)]);
    } else if (hasLogs) {
      facts.push(
        ['log', upTo(server.last)],
        ['on disk', upTo(server.durable)],
        ['committed', upTo(server.committed)],
        ['applied', upTo(server.applied)],
      );
      if (server.base) facts.push(['snapshot', upTo(server.base)]);

      // A large cluster has no room for these on the stage.
      for (const gauge of /** @type {const} */ (['inbox', 'shed', 'rejected'])) {
        const messages = this.film.run.gauges.read(gauge, node, time);
        if (messages > 0) facts.push([gauge, counted(messages, 'message')]);
      }
    }

    const kept = facts.filter(([name]) => server.state !== 'down' || !VOLATILE.includes(name));
    this.fill(`${nameOf(node)} at ${moment(time, this.film.commands ? 3 : 6)}`, '', definitions(kept));
  }
}

/** @param {string[][]} facts each a name and a value */
export function definitions(facts) {
  return make('dl', '', ...facts.flatMap(([name, value]) => [make('dt', '', name), make('dd', '', value)]));
}
