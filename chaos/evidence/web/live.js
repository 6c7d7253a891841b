
// ---- in the page: the charts become live, marks lead to their records ----
const data = shownData(document.getElementById("report-data").textContent);
for (const figure of document.querySelectorAll("figure[data-chart]")) {
  const holder = figure.querySelector(".chart");
  // A folded section has no width of its own.
  const width = () => document.querySelector("#verdict-page").clientWidth;
  holder.replaceChildren();
  const chart = echarts.init(holder, null, {renderer: "svg", width: width(), height: 100});
  // Drawn anew for each width: a phone that is turned has another legend.
  const draw = (pixels) => {
    const {option, height} = drawn(figure.dataset.chart, data, pixels);
    holder.style.height = `${height}px`;
    chart.resize({width: pixels, height});
    chart.setOption(option, {notMerge: true});
  };
  draw(width());
  chart.on("click", (mark) => {
    if (mark.data?.fault !== undefined) location.hash = `fault-${mark.data.fault}`;
  });
  window.addEventListener("resize", () => draw(width()));
  window.addEventListener("beforeprint", () => draw(680));
  window.addEventListener("afterprint", () => draw(width()));
}
const unfold = (folds) => folds.forEach((fold) => fold.setAttribute("open", ""));
const unfoldTarget = () => unfold([document.getElementById(location.hash.slice(1))?.closest("details")].filter(Boolean));
window.addEventListener("hashchange", unfoldTarget);
window.addEventListener("beforeprint", () => unfold(document.querySelectorAll("details")));
unfoldTarget();
