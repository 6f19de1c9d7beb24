// Lays out the live page: the cluster and its caption, and beside them the logs and one panel.
//
// Each action brings a new player, whose parts are put into slots here. The rest stays, and with it the
// focus.

import { button, dropDown, labelled, make, setText } from '../elements.js';
import { lab } from '../lab.js';
import { capital, counted, moment } from '../words.js';
import { lessonCard } from './card.js';
import { failuresPanel } from './failures.js';
import { keyed } from './keys.js';
import { keep, recall } from './memory.js';
import { chooseLesson } from './menus.js';
import { actionsFor, optionsPanel, welcomePanel } from './panels.js';

/** @import { Player } from '../player.js' */
/** @import { Session } from './session.js' */

/** Factors on the player's own speed. @type {[string, number][]} */
const PACES = [
  ['Slow', 0.4],
  ['Normal', 1],
  ['Fast', 3],
  ['Very fast', 20],
];

/** The panels that come when they are asked for. The first letter of each is its key. */
const VIEWS = ['Failures', 'Events', 'Messages', 'Options'];

export class LiveScreen {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
    /** One of `VIEWS`; empty for the lesson or the welcome. */
    this.view = '';
    this.showsTimeline = false;
    this.isProjecting = false;
    this.pace = 1;
    /**
     * What the panel and the actions were made from. They are kept while that stays, so that a click finds
     * them.
     */
    this.shownPanel = '';
    this.shownActions = '';

    this.title = make('h1');
    this.lessonsButton = keyed(
      'L',
      button('☰ Lessons', () => chooseLesson(session)),
    );
    this.viewButtons = VIEWS.map((view) =>
      keyed(
        view[0],
        button(view, () => this.open(this.view === view && !session.player?.chosen ? '' : view)),
      ),
    );
    this.timelineButton = keyed(
      'T',
      button('Timeline', () => {
        this.showsTimeline = !this.showsTimeline;
        session.player?.show();
      }),
    );
    this.projectorButton = keyed(
      'P',
      button('Projector', () => this.project(!this.isProjecting), 'project'),
    );
    const tools = make('nav', 'tools', this.timelineButton, ...this.viewButtons, this.projectorButton);

    this.playButton = button('', () => session.player?.play(!session.player.isPlaying), 'play');
    this.clock = Object.assign(make('output'), { ariaLive: 'off' });
    this.undoButton = keyed(
      'U',
      button('Undo', () => session.undo()),
    );
    this.verdict = button('', () => this.explainVerdict(), 'verdict bad');
    this.detour = make('p', 'detour');
    this.notice = labelled(make('p', 'notice'), 'status', 'Your action');

    this.slots = {
      stage: make('div', 'slot for-stage'),
      caption: make('div', 'slot for-caption'),
      timeline: make('div', 'slot for-timeline'),
      panel: make('div', 'slot for-panel'),
      logs: make('div', 'slot for-logs'),
    };
    const { stage, caption, timeline, panel, logs } = this.slots;
    this.element = make(
      'div',
      'screen',
      make('div', 'top', make('div', 'heading', this.lessonsButton, this.title), tools),
      make('div', 'left', stage, caption, timeline, this.controls()),
      make('div', 'right', panel, logs),
    );

    this.troubleText = make('span');
    this.trouble = make(
      'div',
      'panel trouble',
      this.troubleText,
      button('✕', () => this.complain(''), '', 'Close'),
    );
    Object.assign(this.trouble, { hidden: true, role: 'alert' });
    document.body.append(this.trouble);

    this.project(Boolean(recall('projector')));
    addEventListener('resize', () => session.player?.redraw());
    // A control that was clicked gives the focus up, so that Enter goes on with the lesson as its button
    // says.
    this.element.addEventListener(
      'click',
      ({ detail, target }) => detail > 0 && target instanceof HTMLButtonElement && target.blur(),
    );
  }

  controls() {
    const { session } = this;
    const pace = dropDown(PACES, (factor) => (this.pace = factor));
    Object.assign(pace, { ariaLabel: 'Speed', value: 'Normal' });
    const back = button('‹ Back', () => session.player?.next(-1), '', 'Back to the last event');
    const skip = button('Skip ›', () => session.player?.next(1), '', 'Skip to the next event');
    return make('div', 'controls', this.playButton, back, skip, pace, this.undoButton, this.clock);
  }

  /** @param {Player} player */
  mount(player) {
    if (!this.element.isConnected) document.getElementById('page')?.replaceChildren(this.element);
    player.onShow = () => this.show(player);
    player.stagePanel.append(make('div', 'corner', this.verdict), this.detour);
    fillSlot(this.slots.stage, player.stagePanel);
    this.shownPanel = '';
    this.shownActions = '';

    const { lesson, earlier, guide, current } = this.session;
    const { answer } = current.version;
    this.title.textContent = answer.lesson ? `${lesson}. ${answer.lesson.title}` : player.head.scenario;
    this.element.classList.toggle('in-lesson', Boolean(lesson));
    this.lessonsButton.hidden = this.lessonsButton.disabled = answer.lessons.length === 0;
    this.undoButton.hidden = guide !== null;
    this.undoButton.disabled = earlier.length === 0;
    const failures = this.viewButtons[VIEWS.indexOf('Failures')];
    failures.hidden = failures.disabled = Boolean(lesson || lab);
  }

  /** @param {Player} player */
  show(player) {
    const { session, slots } = this;
    const { pending, guide } = session;
    player.pace = this.pace * (guide?.step?.pace ?? 1);
    setText(this.playButton, player.isPlaying ? '❚❚ Pause' : '▶ Play');
    setText(this.clock, player.clock);
    this.timelineButton.ariaPressed = String(this.showsTimeline);
    this.viewButtons.forEach(
      (control, place) => (control.ariaPressed = String(VIEWS[place] === this.view && !player.chosen)),
    );

    const broken = player.head.broken.filter((rule) => rule.time <= player.time);
    this.verdict.hidden = broken.length === 0;
    setText(this.verdict, counted(broken.length, 'broken rule'));
    if (session.isSolved) keep(`solved ${session.lesson}`, 'yes');

    let continuesAt = Infinity;
    if (guide?.step) continuesAt = guide.action ? guide.start : guide.end;
    const hasPlayedOn = player.time > continuesAt;
    setText(
      this.detour,
      hasPlayedOn ? `You have played on. The lesson continues from ${moment(continuesAt)}.` : '',
    );

    // Mark the node of the pending action, or else the chosen node, or else that of the lesson's next action.
    const due = guide?.phase(player.horizon) === 'action' ? guide.action?.[1] : 0;
    player.stage.mark(pending?.node ?? (player.chosenNode || due || 0), pending ? 'pending' : 'chosen');

    const end = player.time >= player.head.end ? 'The run ends here. Play shows it again.' : '';
    setText(this.notice, pending ? `${pending.text} …` : end);
    fillSlot(slots.caption, pending || end ? this.notice : player.captions.panel);

    // With a projector's large text, a timeline below the cluster would leave that no room.
    const timeline = this.showsTimeline ? player.track.panel : null;
    const replacesLogs = timeline !== null && this.isProjecting;
    fillSlot(slots.timeline, replacesLogs ? null : timeline);
    fillSlot(slots.logs, replacesLogs ? timeline : player.logsPanel);

    this.keepingFocus(() => this.showPanel(player));
  }

  /** @param {Player} player */
  showPanel(player) {
    const { session, view } = this;
    if (player.chosen) {
      const actions = actionsFor(session, player.chosen);
      const offered = JSON.stringify(player.chosen) + actions.innerHTML;
      if (offered !== this.shownActions) {
        this.shownActions = offered;
        player.details.actions.replaceChildren(...actions.children);
      }
    }

    // The player keeps its own panels up to date. The others are built anew, and shown if they have changed.
    const ofPlayer = player.chosen
      ? player.details.element
      : { Events: player.captions.listPanel, Messages: player.messagesPanel }[view];
    const build =
      { Failures: failuresPanel, Options: optionsPanel }[view] ??
      (session.lesson ? lessonCard : welcomePanel);
    const panel = ofPlayer ?? build(session);
    const content = ofPlayer ? ofPlayer.className : panel.outerHTML;
    if (content === this.shownPanel) return;

    this.shownPanel = content;
    const back =
      session.lesson && (ofPlayer || view)
        ? [button('‹ Back to the lesson', () => this.open(''), 'return')]
        : [];
    this.slots.panel.replaceChildren(...back, panel);
  }

  /**
   * If a change replaces the button that has the focus, the button with the same key gets it.
   * @param {() => void} change
   */
  keepingFocus(change) {
    const focused = document.activeElement;
    change();
    if (!focused || focused.isConnected) return;

    const { panel } = this.slots;
    const heir =
      panel.querySelector(`[aria-keyshortcuts="${focused.getAttribute('aria-keyshortcuts')}"]`) ??
      panel.lastElementChild;
    if (heir instanceof HTMLElement) heir.focus({ preventScroll: true });
  }

  /** @param {string} view */
  open(view) {
    this.view = view;
    this.session.player?.choose(null);
    this.slots.panel.scrollIntoView({ block: 'nearest' });
    if (view) this.slots.panel.querySelector('section')?.focus({ preventScroll: true });
  }

  explainVerdict() {
    const { player } = this.session.current;
    player.play(false);
    player.pick({ record: Math.min(...player.head.broken.map((rule) => rule.record)) });
  }

  /** @param {boolean} isOn */
  project(isOn) {
    this.isProjecting = isOn;
    keep('projector', isOn ? 'on' : '');
    document.documentElement.classList.toggle('projector', isOn);
    this.projectorButton.ariaPressed = String(isOn);
    this.session.player?.redraw();
  }

  /** @param {string} message empty to take the last one away */
  complain(message) {
    this.troubleText.textContent = capital(message);
    this.trouble.hidden = !message;
  }
}

/**
 * @param {HTMLElement} slot
 * @param {HTMLElement | null} content
 */
function fillSlot(slot, content) {
  if (slot.firstElementChild !== content) slot.replaceChildren(...(content ? [content] : []));
}
