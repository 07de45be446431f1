package io.lattice.it.inspect;

import io.lattice.it.cluster.Await;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/// Debian's Chromium, and what a user does in it.
final class Browser implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final ChromeDriver driver;

    Browser(Path profile) {
        ChromeOptions options =
                new ChromeOptions()
                        .setBinary("/usr/bin/chromium")
                        // The tests run as root in a container.
                        .addArguments(
                                "--headless",
                                "--no-sandbox",
                                "--disable-gpu",
                                "--disable-dev-shm-usage",
                                "--hide-scrollbars")
                        .addArguments(
                                "--disable-background-networking",
                                "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1",
                                "--user-data-dir=" + profile);
        this.driver =
                new ChromeDriver(
                        new ChromeDriverService.Builder()
                                .usingDriverExecutable(new File("/usr/bin/chromedriver"))
                                .build(),
                        options);
    }

    void open(String url) {
        driver.get(url);
    }

    void emulateZone(String zone) {
        driver.executeCdpCommand("Emulation.setTimezoneOverride", Map.of("timezoneId", zone));
    }

    /// Opens a page in a second tab, and returns to the first once the page shows a text.
    void visitInAnotherTab(String url, String text) {
        String first = driver.getWindowHandle();
        driver.switchTo().newWindow(WindowType.TAB).get(url);
        see(text);
        driver.close();
        driver.switchTo().window(first);
    }

    /// Sets the size of the page, and chooses a theme.
    void emulate(int width, int height, String theme) {
        driver.executeCdpCommand(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
        if (!theme.equals(run("return document.documentElement.dataset.theme"))) {
            click("#theme", "");
        }
    }

    Object run(String script) {
        return driver.executeScript(script);
    }

    String text() {
        return String.valueOf(run("return document.body.innerText"));
    }

    private void await(String what, Callable<Boolean> condition) {
        Await.until(what, LIMIT, condition, () -> text() + errors());
    }

    /// Waits until the page shows all of these texts.
    void see(String... texts) {
        await(
                "the page shows " + List.of(texts),
                () -> Stream.of(texts).allMatch(text()::contains));
    }

    void awaitGone(String text) {
        await("the page no longer shows " + text, () -> !text().contains(text));
    }

    /// Waits until the page has been laid out for its width, and needs no scrolling sideways.
    void awaitNoOverflow() {
        driver.executeAsyncScript(
                "requestAnimationFrame(() => requestAnimationFrame(arguments[0]))");
        await(
                "the page fits its width",
                () -> (Boolean) run("return document.documentElement.scrollWidth <= innerWidth"));
    }

    /// Returns the texts of the buttons that are cut off, and of the keys that have only a few letters in a line.
    List<?> crampedElements() {
        return (List<?>)
                run(
                        """
                        const all = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility());
                        const edge = (e) => (e.closest(".card") ?? document.body).getBoundingClientRect().right;
                        const cut = all("main button").filter((e) => !e.closest(".scroll, dialog") && e.getBoundingClientRect().right > edge(e) + 1);
                        const narrow = all("main .key").filter((e) => e.textContent.length > 20 && e.getBoundingClientRect().width < 70);
                        return [...cut, ...narrow].map((e) => e.textContent);
                        """);
    }

    /// Waits for the first element that matches a selector and contains a text, and uses it. The page may replace it meanwhile.
    private void use(String selector, String text, Consumer<WebElement> action) {
        await(
                selector + " with " + text + " can be used",
                () -> {
                    Object found =
                            driver.executeScript(
                                    "return [...document.querySelectorAll(arguments[0])].find(e => !e.disabled && e.textContent.includes(arguments[1]))",
                                    selector,
                                    text);
                    if (found instanceof WebElement element) {
                        action.accept(element);
                    }
                    return found != null;
                });
    }

    void click(String selector, String text) {
        use(selector, text, WebElement::click);
    }

    /// Replaces the content of a field.
    void type(String selector, CharSequence... keys) {
        use(
                selector,
                "",
                field -> {
                    field.sendKeys(Keys.chord(Keys.CONTROL, "a"));
                    field.sendKeys(keys);
                });
    }

    void press(CharSequence... keys) {
        new Actions(driver).sendKeys(keys).perform();
    }

    /// Presses Tab until the focus is on an element that matches a selector and contains a text.
    void tabTo(String selector, String text) {
        await(
                "Tab reaches " + selector,
                () -> {
                    press(Keys.TAB);
                    return (Boolean)
                            driver.executeScript(
                                    "return document.activeElement.matches(arguments[0]) && document.activeElement.textContent.includes(arguments[1])",
                                    selector,
                                    text);
                });
    }

    void screenshot(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
    }

    /// Returns the exceptions and the violations of the security policy since the last call. Refused calls are not among them.
    List<String> errors() {
        return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
                .map(LogEntry::getMessage)
                .filter(message -> !message.contains("/api/"))
                .toList();
    }

    @Override
    public void close() {
        driver.quit();
    }
}
