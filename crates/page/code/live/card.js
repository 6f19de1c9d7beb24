// The card of a lesson: one step at a time, from its question to its result.

import { button, make } from '../elements.js';
import { counted } from '../words.js';
import { comparisonTable } from './comparison.js';
import { keyed } from './keys.js';
import { actionsOfLesson } from './lessons.js';
import { chooseLesson } from './menus.js';
import { Offers, SWITCHES } from './offers.js';
import { offerButtons, panelOf } from './panels.js';

/** @import { Guide } from './guide.js' */
/** @import { Session } from './session.js' */

/** @param {Session} session */
export function lessonCard(session) {
  const { guide } = session;
  const content = guide?.step ? stepCard(session, guide, guide.step) : taskCard(session);
  const card = panelOf('lesson', ...content);
  card.dataset.phase = guide?.phase(session.current.player.horizon) ?? 'task';
  return card;
}

/**
 * The one button that leads on.
 * @param {string} text
 * @param {() => void} press
 */
function onward(text, press) {
  return keyed('Enter', button(text, press, 'primary'));
}

/**
 * @param {Session} session
 * @param {Guide} guide
 * @param {LessonStep} step
 */
function stepCard(session, guide, step) {
  const { player } = session.current;
  const { ask } = step;
  const advance = (/** @type {() => void} */ change) => () => {
    if (session.waiting > 0) return;
    change();
    session.showStep(guide);
  };

  const heading = stepHeading(guide);
  const text = make('p', 'say', step.say);
  const guess =
    ask && guide.guess !== null
      ? [make('p', 'guess', ask.question, ' You say: ', make('b', '', ask.options[guide.guess]))]
      : [];
  const phase = guide.phase(player.horizon);

  if (phase === 'question' && ask) {
    const options = ask.options.map((option, place) =>
      keyed(
        'ABC'[place],
        button(
          option,
          advance(() => guide.answer(place)),
        ),
      ),
    );
    return [heading, text, make('p', 'question', ask.question), make('div', 'options', ...options)];
  }

  const { offer } = guide;
  if (offer) {
    const count = step.actions?.length ?? 0;
    const lead = count > 1 ? `Action ${guide.taken + 1} of ${count}` : ask ? 'Now find out:' : '';
    return [
      heading,
      text,
      ...guess,

      make(
        'div',
        'onward',
        make('span', 'faint', lead),
        onward(offer.text, () => session.act(offer)),
      ),
    ];
  }

  if (phase === 'watching') {
    const state = player.isPlaying
      ? make('span', 'watching', 'Watch …')
      : onward(player.time > guide.start ? 'Play on' : 'Watch', () => player.play(true));
    const skip = button('Skip to the result', () => player.jump(guide.end));
    return [heading, text, ...guess, make('div', 'onward', skip, state)];
  }

  const next = onward(
    guide.place + 1 < guide.steps.length ? 'Next' : 'Finish',
    advance(() => guide.next()),
  );
  if (!step.result) return [heading, text, make('div', 'onward', next)];
  const again = button('Watch again', () => {
    player.jump(guide.start);
    player.play(true);
  });
  return [
    heading,
    ask ? make('p', 'asked', ask.question) : make('p', 'recap faint', step.say),
    ...judgement(step, guide.guess),
    make('p', 'say', step.result),
    ...comparisonTable(guide),

    make('div', 'onward', again, next),
  ];
}

/** @param {Guide} guide */
function stepHeading({ lesson, place, steps }) {
  const dots = steps.map((_, other) => make('i', other <= place ? 'reached' : ''));
  const heading = make('div', 'steps', make('h2', '', `Step ${place + 1} of ${steps.length}`), ...dots);
  if (place > 0)
    heading.append(
      keyed(
        'PageUp',
        button('Previous step', () => (location.hash = `lesson=${lesson}&step=${place}`), 'plain'),
      ),
    );
  return heading;
}

/**
 * Says whether the user's answer was right.
 * @param {LessonStep} step
 * @param {number | null} guess
 */
function judgement({ ask }, guess) {
  if (!ask) return [];
  const answer = `“${ask.options[ask.right]}”`;
  if (guess === ask.right) return [make('p', 'judgement good', `✓ Right: ${answer}`)];
  return [make('p', 'judgement odd', `${guess === null ? '' : 'Not quite. '}The answer is ${answer}`)];
}

/**
 * The end of a lesson, or its task if it has no steps.
 * @param {Session} session
 */
function taskCard(session) {
  const { lesson, lessons } = session.current.version.answer;
  const number = session.lesson ?? 0;
  const goTo = (/** @type {number} */ step) => () => (location.hash = `lesson=${number}&step=${step}`);
  if (!lesson) return [];

  if (!session.isFinished) {
    const offers = new Offers(session.current.version, session.current.player.time);
    const switches = actionsOfLesson(number)
      .filter((name) => name in SWITCHES)
      .map((name) => offers.forSwitch(name));
    return [
      make('p', '', lesson.text),
      make('p', 'question', `Task: ${lesson.task}`),
      make('details', '', make('summary', '', 'Hint'), lesson.hint),
      make('div', 'onward', ...offerButtons(session, switches), onward('Do it step by step', goTo(1))),
    ];
  }

  const next =
    number < lessons.length
      ? onward('Next lesson', () => (location.hash = `lesson=${number + 1}`))
      : onward('All lessons', () => chooseLesson(session));
  const missed = session.guide?.missedSteps ?? [];
  const missing = make('p', 'judgement odd', `${counted(missed.length, 'right answer')} missing`);
  return [
    session.isSolved ? make('p', 'solved good', '✓ Solved') : missing,
    make('p', 'say', lesson.moral),
    make(
      'div',
      'onward',
      session.isSolved
        ? button('Start again', goTo(1))
        : button(`Try step ${missed[0]} again`, goTo(missed[0])),
      button('Play freely', () => session.experiment()),
      next,
    ),
  ];
}
