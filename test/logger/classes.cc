// Classes as values of fields, in C++17; prints lines that install.sh compares.
#include <rollway/logger.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <vector>

namespace shop
{
struct order {
    int id;
    friend std::ostream &operator<<(std::ostream &out, const order &o)
    {
        errno = EDOM;
        return out << "order#" << o.id;
    }
};
} // namespace shop

static std::ostream &operator<<(std::ostream &out, const std::vector<int> &v)
{
    return out << v.size() << " numbers";
}

int main()
{
    using namespace std::chrono;
    using std::optional;
    rollway_logger_options o{};
    o.size = sizeof(o);
    o.settings = "rings.dir = none\nappender.x.type = console\nappender.x.stream = stdout\n"
                 "appender.x.format = json\n";
    if (rollway_logger_start(&o) != 0)
        return 1;
    const std::filesystem::path path("/var/my logs");
    rollway_info("durations", "a", 250ms, "b", -3ns, "c", 1.5s, "d", 2h, "e",
                 (duration<int, std::ratio<1, 4>>(3)));
    rollway_info("paths", "a", path, "b", path / "app.log");
    for (const optional<int> n : {optional<int>(-7), optional<int>(), optional<int>(8)})
        rollway_info("optional", "n", n, "after", "text");
    rollway_info("optionals", "a", optional(0.1f), "b", optional(false), "c", optional(path), "d",
                 optional<std::string>(), "e", optional(5s), "f", optional(shop::order{1}), "g",
                 optional("text"), "h", optional<optional<int>>(3));
    errno = 0;
    rollway_info("streams", "a", shop::order{7}, "b", std::vector<int>(2));
    return errno == 0 && rollway_logger_close(5000) == 0 ? 0 : 1;
}
