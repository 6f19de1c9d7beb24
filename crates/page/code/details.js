// The panel that says what the reader has clicked, what led to it, and what it led to.

import { button, labelled, make } from './elements.js';
import { sendingOf } from './flights.js';
import { lab, timesOfMessage } from './lab.js';
import { isDetailed } from './state.js';
import { LONGEST_CHAIN, stepsOf } from './why.js';
import { ROLES, brokenText, capital, fieldsOf, moment, nameOf, say, upTo } from './words.js';

/** The facts that a node has only in its memory, and so loses in a crash. */
const VOLATILE = ['leader it knows', 'log', 'committed', 'applied'];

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
   * @param {{record: number} | Note} choice
   * @param {number[]} chain
   * @param {number[]} effects
   * @param {number} horizon
   */
  show(choice, chain, effects, horizon) {
    const { run, story } = this.film;
    const { record } = choice;
    const broken = run.head.broken.filter((rule) => rule.record === record);
    if ('title' in choice) this.fill(choice.title, '', make('p', '', choice.text));
    else if (broken.length === 0) this.fill(capital(say(run, record)), '');
    else {
      const rules = broken.flatMap((rule) => {
        const { sentence, drawing } = brokenText(rule);
        return [
          make('p', '', sentence),
          ...(drawing ? [make('pre', '', drawing)] : []),
          make('p', 'faint', `The rule: ${rule.about}.`),
        ];
      });
      const suspects = story.filter(
        (caption) => caption.kind === 'rule' && caption.record < record && chain.includes(caption.record),
      );
      const hints = suspects.map((caption) =>
        make('p', 'hint', make('b', '', `Earlier, ${caption.title}. `), caption.text),
      );
      this.fill(`A rule is broken: ${broken.map((rule) => rule.rule).join(', ')}`, 'bad', ...rules, ...hints);
    }
    this.element.scrollTop = 0;
    if (!record) return;
    const sent = 'title' in choice ? 0 : sendingOf(run, record);
    if (sent)
      this.body.append(definitions(lab ? timesOfMessage(this.film, record, horizon) : fieldsOf(run, sent)));
    const causes = stepsOf(this.film, chain);
    if (causes.length > 1) this.list('What led to it', 'causes', causes);
    const isWhole =
      chain.length < LONGEST_CHAIN - 1 &&
      (broken.length > 0 || chain.every((cause) => isDetailed(run, run.time[cause - 1])));
    const causeless = lab
      ? 'Squall has seen no message and no fault that led directly to it.'
      : 'No other event led to it: it comes from the scenario, a client or a timer.';
    if (!isWhole) this.body.append(make('p', 'faint', 'It may have more causes than this page shows.'));
    else if (causes.length < 2) this.body.append(make('p', 'faint', causeless));
    const later = stepsOf(this.film, effects).slice(0, 16);
    if (later.length > 0) this.list('What it led to', 'effects', later);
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
    }

    const kept = facts.filter(([name]) => server.state !== 'down' || !VOLATILE.includes(name));
    this.fill(`${nameOf(node)} at ${moment(time, this.film.commands ? 3 : 6)}`, '', definitions(kept));
  }
}

/** @param {string[][]} facts each a name and a value */
export function definitions(facts) {
  return make('dl', '', ...facts.flatMap(([name, value]) => [make('dt', '', name), make('dd', '', value)]));
}
