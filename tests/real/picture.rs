//! Real and simulated distributions in one picture.

/// The sorted samples of one trial.
pub(super) struct Panel {
    pub(super) title: &'static str,
    pub(super) unit: &'static str,
    pub(super) real: Vec<f64>,
    pub(super) simulated: Vec<f64>,
}

const COLUMNS: usize = 3;
const CELL: (usize, usize) = (320, 190);
const PLOT: (f64, f64) = (255.0, 120.0);
const REAL: &str = r##"stroke="#d55e00" stroke-width="2.5""##;
const SIMULATED: &str = r##"stroke="#0072b2" stroke-width="1.5""##;

pub(super) fn picture(panels: &[Panel]) -> String {
    let (width, height) = (COLUMNS * CELL.0, 45 + panels.len().div_ceil(COLUMNS) * CELL.1);
    let mut svg = format!(
        r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="12" role="img">
<title>Real and simulated distributions</title><rect width="100%" height="100%" fill="white"/>
<text x="10" y="24" font-size="14">The share of trials with at most this value</text>
<path d="M400 20h30" {REAL}/><text x="436" y="24">real</text><path d="M490 20h30" {SIMULATED}/><text x="526" y="24">Squall</text>
"#
    );
    for (place, panel) in panels.iter().enumerate() {
        let (x, y) = (45 + place % COLUMNS * CELL.0, 75 + place / COLUMNS * CELL.1);
        svg += &format!("<g transform=\"translate({x} {y})\">\n{}</g>\n", plot(panel));
    }
    svg + "</svg>\n"
}

fn plot(panel: &Panel) -> String {
    let (width, height) = PLOT;
    let most = super::percentile(&panel.real, 98).max(super::percentile(&panel.simulated, 98));
    let steps = [0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 20.0, 50.0];
    let step = steps.into_iter().find(|step| 5.0 * step >= most).unwrap_or(100.0);
    let mut svg =
        format!("<text x=\"-35\" y=\"-14\" font-weight=\"bold\" font-size=\"11\">{}</text>\n", panel.title);
    for percent in [0, 50, 100] {
        let y = height * f64::from(100 - percent) / 100.0;
        svg += &format!(
            "<path d=\"M0 {y}h{width}\" stroke=\"#ddd\"/><text x=\"-5\" y=\"{}\" text-anchor=\"end\">{percent} %</text>\n",
            y + 4.0
        );
    }
    for mark in 0..=5 {
        let (x, value) = (width * f64::from(mark) / 5.0, (100.0 * step * f64::from(mark)).round() / 100.0);
        svg += &format!(
            "<text x=\"{x}\" y=\"{}\" text-anchor=\"middle\">{value}{}</text>\n",
            height + 17.0,
            panel.unit
        );
    }
    for (samples, style) in [(&panel.real, REAL), (&panel.simulated, SIMULATED)] {
        let shown = (1..).zip(samples).filter(|(_, value)| **value <= 5.0 * step);
        let stair = |(count, value): (u32, &f64)| {
            format!(
                "H{:.1}V{:.1}",
                width * value / (5.0 * step),
                height * (1.0 - f64::from(count) / samples.len() as f64)
            )
        };
        svg += &format!(
            "<path d=\"M0 {height}{}H{width}\" fill=\"none\" {style}/>\n",
            shown.map(stair).collect::<String>()
        );
    }
    svg
}
