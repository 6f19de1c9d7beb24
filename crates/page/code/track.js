// The timeline as a slider: its playhead, and what pointers do on it.

import { button, labelled, make } from './elements.js';
import { Timeline } from './timeline.js';
import { SECOND, capital, moment, say } from './words.js';

/** @import { Player } from './player.js' */

export class Track {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    const canvas = make('canvas');
    canvas.setAttribute('aria-hidden', 'true');
    this.timeline = new Timeline(canvas, player.film, player.horizon);
    this.playhead = make('div', 'playhead');
    this.slider = labelled(make('div', 'track', canvas, this.playhead), 'slider', 'Moment of the run');
    this.slider.ariaValueMin = '0';
    this.eventLine = make('p', 'event faint');

    const zoom = (/** @type {number} */ factor) => () => player.zoom(factor);
    const zoomButtons = make(
      'span',
      'group',
      button('−', zoom(2), '', 'Zoom out'),
      button('+', zoom(0.4), '', 'Zoom in'),
      button('All', zoom(player.head.end), '', 'Show all of the run'),
    );
    this.bar = make('div', 'bar', zoomButtons);
    this.panel = make('section', 'panel time', this.slider, this.eventLine, this.bar);

    this.listen();
    // Drawing sets the height, which an observer must not do while it is being called.
    const redraw = () => this.slider.clientWidth !== this.timeline.width && player.redraw();
    new ResizeObserver(() => requestAnimationFrame(redraw)).observe(this.slider);
  }

  listen() {
    const { slider, player, timeline } = this;
    const goTo = (/** @type {number} */ time) => player.jump(Math.min(time, player.horizon));
    const seek = (/** @type {PointerEvent} */ event) =>
      goTo(timeline.timeAt(event.clientX - slider.getBoundingClientRect().left));

    // Pressing and dragging move the playhead. A click without a drag also chooses what is there.
    let pressedAt = 0;
    slider.addEventListener('click', (event) => {
      const place = slider.getBoundingClientRect();
      const isDrag = Math.abs(event.clientX - pressedAt) >= 4;
      if (!isDrag) player.choose(timeline.pick(event.clientX - place.left, event.clientY - place.top));
    });
    slider.addEventListener('pointerdown', (event) => {
      pressedAt = event.clientX;
      slider.setPointerCapture(event.pointerId);
      seek(event);
    });
    slider.addEventListener('pointermove', (event) => {
      if (slider.hasPointerCapture(event.pointerId)) seek(event);
    });
    slider.addEventListener(
      'wheel',
      (event) => {
        // The wheel zooms with Ctrl, and pans sideways. Scrolling up and down is left to the page.
        const isZoom = event.ctrlKey || event.metaKey;
        if (!isZoom && Math.abs(event.deltaX) <= Math.abs(event.deltaY)) return;
        event.preventDefault();

        const around = timeline.timeAt(event.clientX - slider.getBoundingClientRect().left);
        const shift = ((timeline.to - timeline.from) * event.deltaX) / 800;
        if (isZoom) timeline.zoom(Math.exp(event.deltaY / 200), around);
        else timeline.show(timeline.from + shift, timeline.to + shift);
        goTo(Math.max(timeline.from, Math.min(timeline.to, player.time)));
      },
      { passive: false },
    );
  }

  show() {
    if (!this.panel.isConnected) return;
    const { timeline, slider, eventLine } = this;
    const { time, horizon, stepped, film, captions, isPlaying } = this.player;

    if (horizon !== timeline.head.end || timeline.width === 0) timeline.reach(horizon);
    const view = timeline.to - timeline.from;
    // Without a future to show, the past gets more of the room.
    const behind = this.player.isLive ? 0.6 : 0.2;
    if (time < timeline.from || time > timeline.to)
      timeline.show(time - view * behind, time + view * (1 - behind));

    this.playhead.style.left = `${timeline.x(time)}px`;
    eventLine.textContent = stepped ? capital(say(film.run, stepped)) : '';
    slider.ariaValueNow = String(time / SECOND);
    slider.ariaValueMax = String(horizon / SECOND);
    if (!isPlaying)
      slider.ariaValueText = `${moment(time, 6)}: ${eventLine.textContent || captions.current.title}`;
  }
}
